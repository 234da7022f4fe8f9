/** Gives a written value the type that Ansible gives it. Pure. */
import type { InventoryValue } from './inventory.ts';

const PYTHON_WORDS = new Map<string, InventoryValue>([
  ['True', true],
  ['False', false],
  ['None', null],
]);
const PYTHON_NUMBER =
  /^[-+]?(0+|[1-9][\d_]*|0x[\da-f_]+|0o[0-7_]+|0b[01_]+|(\d+\.\d*|\.\d+)(e[-+]?\d+)?|\d+e[-+]?\d+)$/i;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\', "'": "'", '"': '"' };

/** In INI, a value that is a Python literal counts as that, and may have a comment. Lists and maps stay text here. */
export function parseIniValue(written: string): InventoryValue {
  const text = written.trim();
  if (/^['"]/.test(text)) return quoted(text) ?? written;
  const word = (text.split('#', 1)[0] ?? '').trim();
  if (PYTHON_NUMBER.test(word)) return numberOf(word);
  const value = PYTHON_WORDS.get(word);
  return value === undefined ? written : value;
}

/** null: it is not one string in quotes. */
function quoted(text: string): string | null {
  let end = 1;
  while (end < text.length && text[end] !== text[0]) end += text[end] === '\\' ? 2 : 1;
  if (end >= text.length || !/^\s*(#|$)/.test(text.slice(end + 1))) return null;
  return text.slice(1, end).replace(/\\(.)/g, (all, letter: string) => ESCAPES[letter] ?? all);
}

/** A YAML value without quotes. Ansible reads YAML 1.1, where `yes` is true and 022 is octal. */
export function parseYamlValue(text: string): InventoryValue {
  if (/^(|~|null|Null|NULL)$/.test(text)) return null;
  if (/^(yes|Yes|YES|true|True|TRUE|on|On|ON)$/.test(text)) return true;
  if (/^(no|No|NO|false|False|FALSE|off|Off|OFF)$/.test(text)) return false;
  if (/^[-+]?0[0-7_]+$/.test(text)) return numberOf(text.replace('0', '0o0'));
  const isNumber = /^[-+]?(0|[1-9][\d_]*|0x[\da-fA-F_]+|0b[01_]+|(\d[\d_]*\.[\d_]*|\.\d[\d_]*)([eE][-+]\d+)?)$/.test(
    text,
  );
  return isNumber ? numberOf(text) : text;
}

function numberOf(text: string): number {
  return (text.startsWith('-') ? -1 : 1) * Number(text.replace(/^[-+]|_/g, ''));
}
