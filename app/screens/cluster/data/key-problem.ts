import { keyBytes } from '../../../../electron/contract/basics/key-text.ts';

/** What is wrong with a typed key, prefix or text to search for. null: nothing. */
export function keyInputProblem(text: string): string | null {
  return keyBytes(text) === null
    ? String.raw`Invalid escape. Write a backslash as \\ and a byte as \x with two hex digits.`
    : null;
}
