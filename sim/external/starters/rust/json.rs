//! Just enough JSON for Ballast's events, which are valid and have no spaces. A real project uses
//! serde_json instead.

/// The text of one value.
#[derive(Clone, Copy)]
pub struct Json<'a>(pub &'a str);

impl<'a> Json<'a> {
    pub fn parse<T: std::str::FromStr>(self) -> T {
        self.0
            .parse()
            .unwrap_or_else(|_| panic!("unexpected value {}", self.0))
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

/// Quotes a word that needs no escapes.
pub fn word(text: &str) -> String {
    format!("\"{text}\"")
}

pub fn list(items: &[String]) -> String {
    format!("[{}]", items.join(","))
}

/// Formats an object from values that display as JSON: `object!("term": 3, "do": word("send"))`.
macro_rules! object {
    ($($key:tt: $value:expr),*) => {
        format!("{{{}}}", [$(format!("\"{}\":{}", $key, $value)),*].join(","))
    };
}
pub(crate) use object;
