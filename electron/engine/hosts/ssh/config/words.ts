/** Splits lines of ssh_config into words, exactly like OpenSSH (readconf.c and misc.c of OpenSSH 10.5). Pure. */

export interface SshConfigLine {
  /** Line number, from 1. */
  number: number;
  /** In lower case. */
  keyword: string;
  /** The keyword as it was written. */
  written: string;
  /** The unchanged text after the keyword. */
  rest: string;
}

/** Omits empty lines and comments. */
export function parseSshConfigLines(text: string): SshConfigLine[] {
  return text.split('\n').flatMap((line, index) => {
    // Text that was copied from a web page or a chat is indented with no-break spaces.
    const trimmed = line.trim();
    if (trimmed === '' || trimmed.startsWith('#')) return [];
    const { word, rest } = keywordOf(trimmed);
    return [{ number: index + 1, keyword: word.toLowerCase(), written: word, rest }];
  });
}

/** Splits a line after the keyword, which ends at white space or one `=`. A quoted keyword ends at its closing quote. */
function keywordOf(text: string): { word: string; rest: string } {
  const end = text.search(/[ \t\r\n"=]/);
  if (end === -1) return { word: text, rest: '' };
  if (text[end] === '"') {
    const close = text.indexOf('"', end + 1);
    if (close === -1) return { word: '', rest: '' };
    return { word: text.slice(0, end) + text.slice(end + 1, close), rest: skipSpace(text.slice(close + 1)) };
  }
  const rest = skipSpace(text.slice(end + 1));
  const equalsFollows = text[end] !== '=' && rest.startsWith('=');
  return { word: text.slice(0, end), rest: equalsFollows ? skipSpace(rest.slice(1)) : rest };
}

/** The arguments of a keyword, without quotes, backslashes and comments. null: a quote is not closed. */
export function splitSshConfigArguments(text: string): string[] | null {
  const words: string[] = [];
  for (let at = 0; at < text.length; at++) {
    if (text[at] === ' ' || text[at] === '\t') continue;
    if (text[at] === '#') break;
    let word = '';
    let quote = '';
    for (; at < text.length; at++) {
      const character = text[at] ?? '';
      const next = text[at + 1] ?? '';
      if (character === '\\' && (next === "'" || next === '"' || next === '\\' || (quote === '' && next === ' '))) {
        word += next;
        at += 1;
      } else if (quote === '' && (character === ' ' || character === '\t')) break;
      else if (quote === '' && (character === '"' || character === "'")) quote = character;
      else if (quote !== '' && character === quote) quote = '';
      else word += character;
    }
    if (quote !== '') return null;
    words.push(word);
  }
  return words;
}

function skipSpace(text: string): string {
  return text.replace(/^[ \t\r\n]+/, '');
}
