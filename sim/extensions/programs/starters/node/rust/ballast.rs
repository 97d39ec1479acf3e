//! Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.
//! Standard output belongs to the protocol, so log with `eprintln!`. A `HashMap` iterates in random
//! order, so use a `BTreeMap`.
use crate::Node;

/// The body of a message, a record or a fact.
type Fields<'a> = &'a [(&'a str, i64)];

/// The answer to one event.
#[derive(Default)]
pub struct Effects(Vec<String>);

impl Effects {
    /// Sends a message to some nodes. It may be lost, late or duplicated.
    pub fn send(&mut self, to: &[i64], kind: &str, body: Fields) {
        let body = object(body);
        self.add("send", format!(r#""to":{to:?},"type":"{kind}","body":{body}"#));
    }

    /// Writes a record to the journal. Messages, replies and facts wait until it is on disk.
    pub fn persist(&mut self, kind: &str, body: Fields) {
        self.add("persist", format!(r#""type":"{kind}","body":{}"#, object(body)));
    }

    /// Fires the timer once, at a random time between the two durations.
    pub fn set_timer(&mut self, name: &str, after: &str, max_after: &str) {
        let times = format!(r#""after":"{after}","max_after":"{max_after}""#);
        self.add("timer", format!(r#""timer":"{name}",{times}"#));
    }

    /// Answers a client.
    pub fn reply(&mut self, request: &str, value: i64) {
        self.add("reply", format!(r#""request":{request},"value":{value}"#));
    }

    /// States a fact for the checks.
    pub fn observe(&mut self, fact: &str, fields: Fields) {
        self.add("observe", format!(r#""fact":{{"{fact}":{}}}"#, object(fields)));
    }

    fn add(&mut self, effect: &str, members: String) {
        self.0.push(format!(r#"{{"do":"{effect}",{members}}}"#));
    }
}

fn object(fields: Fields) -> String {
    let members: Vec<_> = fields.iter().map(|(key, value)| format!("{key:?}:{value}")).collect();
    format!("{{{}}}", members.join(","))
}

pub fn serve(hello: &str) {
    let mut node = Node::default();
    for line in std::io::stdin().lines() {
        let line = line.expect("an event");
        let (event, out) = (Json(&line), &mut Effects::default());
        match event.get("event").text() {
            "hello" => {
                println!("{}", hello.replace('\n', " "));
                continue;
            }
            // Ballast reuses the process, so nothing may survive a boot.
            "boot" => {
                let members = event.get("members").items().map(|id| id.0.parse().unwrap());
                node = Node::boot(event.number("self"), members.collect(), event.get("journal"));
            }
            "request" => node.on_request(event.get("request").0, event.number("value"), out),
            "message" => {
                let (kind, body) = (event.get("type").text(), event.get("body"));
                node.on_message(event.number("from"), kind, body, out);
            }
            "timer" => node.on_timer(out),
            _ => {}
        }
        println!(r#"{{"effects":[{}]}}"#, out.0.join(","));
    }
}

/// The text of one value of an event, which is valid and has no spaces. A real project uses
/// serde_json instead.
#[derive(Clone, Copy)]
pub struct Json<'a>(pub &'a str);

impl<'a> Json<'a> {
    pub fn number(self, name: &str) -> i64 {
        self.get(name).0.parse().expect(name)
    }

    /// The characters of a string; escapes stay as they are.
    pub fn text(self) -> &'a str {
        &self.0[1..self.0.len() - 1]
    }

    /// The elements of a list, or the keys and values of an object in turn.
    pub fn items(self) -> impl Iterator<Item = Json<'a>> {
        let mut rest = self.text();
        std::iter::from_fn(move || {
            let (item, tail) = rest.split_at(length_of_value(rest));
            rest = tail.get(1..).unwrap_or("");
            (!item.is_empty()).then_some(Json(item))
        })
    }

    pub fn get(self, name: &str) -> Json<'a> {
        let mut items = self.items();
        while let (Some(key), Some(value)) = (items.next(), items.next()) {
            if key.text() == name {
                return value;
            }
        }
        panic!("the member {name} is missing")
    }
}

fn length_of_value(text: &str) -> usize {
    let (mut depth, mut quoted, mut escaped) = (0, false, false);
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => quoted = !quoted,
            _ if quoted => {}
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth -= 1,
            b',' | b':' if depth == 0 => return at,
            _ => {}
        }
    }
    text.len()
}
