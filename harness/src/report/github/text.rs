//! Text for GitHub: escaped, and shortened to GitHub's limits.

/// Escapes the message of a workflow command.
pub(super) fn message(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

/// Escapes a property of a workflow command, such as `title`.
pub(super) fn property(text: &str) -> String {
    message(text).replace(':', "%3A").replace(',', "%2C")
}

/// Escapes text within a line or a table of Markdown.
pub(crate) fn markdown(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        if "\\`*_[]|~".contains(c) {
            escaped.push('\\');
        }
        push_inline(&mut escaped, c, &text[at + c.len_utf8()..]);
    }
    escaped
}

/// Escapes text within a line of HTML.
pub(super) fn html_line(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        push_inline(&mut escaped, c, &text[at + c.len_utf8()..]);
    }
    escaped
}

/// GitHub looks for `@names`, `#issues`, `$formulas$` and `:emoji:` in the text of the rendered page, where a backslash
/// has no effect. An element around the sign does.
fn push_inline(escaped: &mut String, c: char, rest: &str) {
    match c {
        '\n' | '\r' => escaped.push(' '),
        '<' => *escaped += "&lt;",
        '>' => *escaped += "&gt;",
        '&' => *escaped += "&amp;",
        '@' | '#' | '$' => escaped.extend(["<span>", c.encode_utf8(&mut [0; 4]), "</span>"]),
        ':' if rest.starts_with(|next: char| next.is_alphanumeric() || "_+-".contains(next)) => {
            *escaped += "<span>:</span>";
        }
        c => escaped.push(c),
    }
}

/// Escapes text within `<pre>`, where GitHub looks for nothing.
pub(super) fn html_block(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Returns the number of bytes of a character that [`html_block`] has escaped.
pub(super) fn html_size(c: char) -> usize {
    match c {
        '&' => "&amp;".len(),
        '<' | '>' => "&lt;".len(),
        c => c.len_utf8(),
    }
}

/// Shortens a text to a total `size` of at most `most`, by its middle and the ends of long lines. The last lines stay,
/// since they have the commands that repeat a counterexample.
pub(super) fn shortened(text: &str, most: usize, size: fn(char) -> usize) -> String {
    let total = |text: &str| text.chars().map(size).sum::<usize>();
    if total(text) <= most {
        return text.to_owned();
    }
    let most = most.saturating_sub(total(&left_out(text.len())));
    let lines: Vec<String> = text.lines().map(|line| cut(line, most / 4, size)).collect();
    let sizes: Vec<usize> = lines.iter().map(|line| total(line) + size('\n')).collect();
    let (last, taken) = fitting(sizes.iter().rev(), most / 2);
    let (first, _) = fitting(sizes[..sizes.len() - last].iter(), most - taken);
    let (begin, end) = (lines[..first].iter(), lines[lines.len() - last..].iter());
    let note = (first + last < lines.len()).then(|| left_out(lines.len() - first - last));
    let kept: Vec<_> = begin.chain(note.as_ref()).chain(end).map(String::as_str).collect();
    kept.join("\n")
}

fn left_out(lines: usize) -> String {
    format!("     … {lines} {} omitted …", if lines == 1 { "line" } else { "lines" })
}

/// Returns the number of leading sizes whose sum is at most `most`, and that sum.
fn fitting<'a>(sizes: impl Iterator<Item = &'a usize>, most: usize) -> (usize, usize) {
    let sums = sizes.scan(0, |sum, size| {
        *sum += size;
        Some(*sum)
    });
    (1..).zip(sums).take_while(|(_, sum)| *sum <= most).last().unwrap_or_default()
}

fn cut(line: &str, most: usize, size: fn(char) -> usize) -> String {
    let mut sum = 0;
    let end = line.char_indices().find(|&(_, c)| {
        sum += size(c);
        sum + size('…') + size('\n') > most
    });
    end.map_or_else(|| line.to_owned(), |(end, _)| format!("{}…", &line[..end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The runner's `ActionCommand` splits a command at `::`, properties at `,` and lines at CR and LF.
    #[test]
    fn a_command_stays_one_command() {
        assert_eq!(message("50 %\r\na: b, c"), "50 %25%0D%0Aa: b, c");
        assert_eq!(property("a: b, 5 %"), "a%3A b%2C 5 %25");
        assert_eq!(property("%0A::error"), "%250A%3A%3Aerror");
    }

    #[test]
    fn names_are_text_in_markdown_and_html() {
        assert_eq!(markdown("a|b\n<img> `x`"), "a\\|b &lt;img&gt; \\`x\\`");
        assert_eq!(markdown("at: #1 @all"), "at: <span>#</span>1 <span>@</span>all");
        assert_eq!(markdown("mod::x:b:"), "mod:<span>:</span>x<span>:</span>b:");
        assert_eq!(html_line("</summary>\n$x$ *"), "&lt;/summary&gt; <span>$</span>x<span>$</span> *");
        assert_eq!(html_block("<b>\n\n</pre>"), "&lt;b&gt;\n\n&lt;/pre&gt;");
        let text = "a<b>&ü𝔘\n";
        assert_eq!(text.chars().map(html_size).sum::<usize>(), html_block(text).len());
    }

    #[test]
    fn a_shortened_text_keeps_its_beginning_and_its_last_lines() {
        let steps: Vec<_> = (0..500).map(|step| format!("{step}. a step")).collect();
        let text = format!("How it fails\n{}\nReplay: proofmark replay id", steps.join("\n"));
        let short = shortened(&text, 400, char::len_utf16);

        assert!(short.encode_utf16().count() <= 400 && short.len() > 350, "{short}");
        assert!(short.starts_with("How it fails\n0. a step\n"), "{short}");
        assert!(short.ends_with("499. a step\nReplay: proofmark replay id"), "{short}");
        let kept = short.lines().count() - 1;
        assert!(short.contains(&format!("\n     … {} lines omitted …\n", 502 - kept)), "{short}");
        assert_eq!(shortened("short\n", 6, char::len_utf16), "short\n");
    }

    #[test]
    fn long_lines_are_cut_between_characters() {
        for size in [char::len_utf16, html_size] {
            let text = format!("first\n{}\nproofmark replay id", "𝔘<".repeat(5_000));
            let short = shortened(&text, 1_000, size);
            assert!(short.chars().map(size).sum::<usize>() <= 1_000);
            assert!(short.starts_with("first\n𝔘<𝔘") && short.ends_with("…\nproofmark replay id"), "{short}");
        }
    }
}
