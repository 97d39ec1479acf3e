"""A block of code in the guide may name its file after its language. MkDocs shows it above."""
import re


def on_page_markdown(markdown, **_):
    return re.sub(r"^(```\w+) (\S+)$", r"`\2`\n\n\1", markdown, flags=re.MULTILINE)
