/** Splits text into words by a shell's rules for quotes, as Ansible does. Expands nothing. Pure. */

/** `comments`: a "#" outside quotes ends the text, also within a word. null: a quote is not closed. */
export function splitShellWords(text: string, { comments }: { comments: boolean }): string[] | null {
  const words: string[] = [];
  let word: string | null = null;
  let quote = '';
  for (let at = 0; at < text.length; at++) {
    const [character, next] = [text.charAt(at), text.charAt(at + 1)];
    if (quote === '' && comments && character === '#') break;
    if (quote === '' && ' \t\n'.includes(character)) {
      if (word !== null) words.push(word);
      word = null;
      continue;
    }
    word ??= '';
    if (character === '\\' && (quote === '' || (quote === '"' && (next === '"' || next === '\\')))) {
      if (next === '') return null;
      word += next;
      at += 1;
    } else if (character === quote) quote = '';
    else if (quote === '' && (character === '"' || character === "'")) quote = character;
    else word += character;
  }
  if (quote !== '') return null;
  return word === null ? words : [...words, word];
}
