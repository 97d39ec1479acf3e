//! Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.
//! Standard output belongs to the protocol, so log with `eprintln!`. A `HashMap` iterates in random
//! order, so use a `BTreeMap`.
use crate::Node;
use std::fmt::Debug;

/// The members of a body or an effect. `Debug` prints numbers, booleans, plain strings, vectors and
/// a `Json` as JSON.
pub type Fields<'a> = &'a [(&'a str, &'a dyn Debug)];

/// The answer to one event.
#[derive(Default)]
pub struct Effects(Vec<String>);

impl Effects {
    /// Asks for any effect of the protocol, such as "request", "exit" or "fail".
    pub fn effect(&mut self, name: &str, members: Fields) -> &mut Self {
        self.0.push(format!(r#""do":"{name}""#));
        self.with(members)
    }

    /// Adds optional members to the last effect, as in `.with(&[("outcome", &"failed")])`.
    pub fn with(&mut self, members: Fields) -> &mut Self {
        for (key, value) in members {
            *self.0.last_mut().expect("an effect") += &format!(",{key:?}:{value:?}");
        }
        self
    }

    /// Sends a message to some nodes. It may be lost, late or duplicated.
    pub fn send(&mut self, to: &[i64], kind: &str, body: Fields) -> &mut Self {
        self.effect("send", &[("to", &to), ("type", &kind), ("body", &Json(&object(body)))])
    }

    /// Writes a record to the journal. Messages, replies and facts wait until it is on disk.
    pub fn persist(&mut self, kind: &str, body: Fields) -> &mut Self {
        self.effect("persist", &[("type", &kind), ("body", &Json(&object(body)))])
    }

    /// Fires the timer once, at a random time between the two durations.
    pub fn set_timer(&mut self, name: &str, after: &str, max_after: &str) {
        self.effect("timer", &[("timer", &name), ("after", &after), ("max_after", &max_after)]);
    }

    /// Answers a client. `request` is the text of the event's member of that name.
    pub fn reply(&mut self, request: &str, value: impl Debug) -> &mut Self {
        self.effect("reply", &[("request", &Json(request)), ("value", &value)])
    }

    /// States a fact for the checks.
    pub fn observe(&mut self, fact: &str, fields: Fields) -> &mut Self {
        let fact = object(&[(fact, &Json(&object(fields)))]);
        self.effect("observe", &[("fact", &Json(&fact))])
    }
}

pub fn object(fields: Fields) -> String {
    let members: Vec<_> = fields.iter().map(|(key, value)| format!("{key:?}:{value:?}")).collect();
    format!("{{{}}}", members.join(","))
}

/// Makes a new node from each boot event, and passes all other events to that node. The guide's
/// page on the protocol lists their members.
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
            "boot" => node = Node::boot(event, out),
            _ => node.handle(event, out),
        }
        let effects: Vec<_> = out.0.iter().map(|members| format!("{{{members}}}")).collect();
        println!(r#"{{"effects":[{}],"state":{}}}"#, effects.join(","), node.state());
    }
}

/// The text of one value of an event, which is valid and has no spaces. A real project uses
/// serde_json instead.
#[derive(Clone, Copy)]
pub struct Json<'a>(pub &'a str);

impl Debug for Json<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter) -> std::fmt::Result {
        out.write_str(self.0)
    }
}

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
