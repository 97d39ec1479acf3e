"""Finds the prose in a file, and recognises prose that opens with a pronoun instead of a noun.

Each finder yields (line, text), where the text is the beginning of one piece of prose.
"""
import re

from lint.cxx import LITERAL, is_cxx

# "One" and "That" are fine before a noun. Without a dictionary, they count as pronouns before
# punctuation and before these words.
NOT_A_NOUN = """a after an and are as at by can cannot comes could did does each for from gives goes
    had has if in is it keeps leaves makes may means might must needs no nobody not nothing of on
    per says shall should takes that the they to was were when where which who whom whose will with
    without would""".split()
BARE_PRONOUN = re.compile(r"(Who|Whom|Whose|Whoever|What|Whatever|It|They)\b(?!-)"
                          rf"|(That|One)(?=[,.:;']|\s+({'|'.join(NOT_A_NOUN)})\b(?!-))")

# The strings and comments of Python, shell and CMake.
SCRIPT_TOKEN = re.compile(
    r'""".*?"""|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'|(?<!\S)#(?!\S)[^\n]*', re.S)


def bare_pronoun(text):
    """The pronoun that opens the text, or None. A quotation opens with its mark, so it passes."""
    found = BARE_PRONOUN.match(text)
    return found and found.group()


def matches(pattern, text):
    """Yields (line, match) for each match."""
    line, position = 1, 0
    for match in pattern.finditer(text):
        line += text.count("\n", position, match.start())
        position = match.start()
        yield line, match


def tokens(path, text):
    """The comments and literals of a source file, as (line, match)."""
    if is_cxx(path):
        return matches(LITERAL, text)
    if path.endswith((".py", ".sh", ".cmake", ".txt", ".yml")) or text.startswith("#!"):
        return matches(SCRIPT_TOKEN, text)
    return ()


def comment_blocks(path, text):
    """Comments on consecutive lines are one block. Trailing comments and docstrings count too."""
    previous = None
    for line, token in tokens(path, text):
        before = text[text.rfind("\n", 0, token.start()) + 1:token.start()]
        if token.group().startswith('"""') and not before.strip():
            yield line, token.group().strip('" \n')
        elif token.group().startswith(("//", "#")):
            continues = not before.strip() and previous == (line - 1, len(before))
            previous = (line, len(before))
            words = token.group().lstrip("/#- ")
            if words and not continues and not words.startswith("namespace"):
                yield line, words


def help_texts(path, text):
    """The string literals of the program and its scripts. Adjacent literals are one text."""
    end = 0
    for line, token in tokens(path, text) if not path.startswith("tests/") else ():
        if token.group().startswith('"'):
            if text[end:token.start()].strip():
                yield line, token.group()[1:]
            end = token.end()


def paragraphs(path, text):
    """The paragraphs of a Markdown file, without headings, tables, quotations and code."""
    in_code, at_start = False, True
    for number, line in enumerate(text.split("\n"), 1) if path.endswith(".md") else ():
        fence = line.lstrip().startswith("```")
        in_code ^= fence
        if at_start and not in_code and re.match(r"\**\w", line):
            yield number, line.lstrip("*")
        at_start = fence or not line or line.startswith("#")
