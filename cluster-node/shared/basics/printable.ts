/** Escapes the control characters in text from users and hosts: a line break as `\n`, an escape as `\x1b`. */

/** Characters that move the cursor, start a command to the terminal, or reorder the text. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;
const NAMES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const hex = (character: string, digits: number) => character.charCodeAt(0).toString(16).padStart(digits, '0');

export function escapeUnprintable(text: string): string {
  return text.replace(CONTROLS, (one) => NAMES[one] ?? (one < '\x80' ? `\\x${hex(one, 2)}` : `\\u${hex(one, 4)}`));
}

/** Escapes control characters without changing the JSON value. JSON.stringify escapes only the first 32. */
export function printableJson(json: string): string {
  return json.replace(CONTROLS, (one) => `\\u${hex(one, 4)}`);
}
