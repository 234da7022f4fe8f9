/** Adds the hosts that a name with ranges and a port stands for, such as db[01:03].example.com:2222. Pure. */
import {
  checkInventoryName,
  type Inventory,
  MAX_INVENTORY_HOSTS,
  refuseTooManyHosts,
  type InventoryVariable,
} from './inventory.ts';
import { type SourceLocation, refuseInventory } from './problems.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const RANGE = /\[([^[\]]*)\]/;

interface HostEntry {
  readonly pattern: string;
  readonly group: string;
  readonly variables: readonly InventoryVariable[];
  readonly origin: SourceLocation;
}

/** Throws FailureError `badInventory`. */
export function addHostsFromPattern(inventory: Inventory, { pattern, group, variables, origin }: HostEntry): void {
  checkInventoryName(pattern, origin);
  const { name, port } = withoutPort(pattern);
  if (/\s|[^:]:$/.test(name)) refuseInventory(origin, 'a host name must not contain spaces or end with a colon.');
  // Text and ranges alternate.
  const parts = name.split(RANGE).map((part, at) => (at % 2 === 0 ? textOf(part, origin) : rangeOf(part, origin)));
  const count = parts.reduce((product, part) => product * part.count, 1);
  if (count > MAX_INVENTORY_HOSTS) refuseTooManyHosts(origin);
  if (count === 0) return inventory.warn(origin, 'the range ends before it begins, so it has no hosts.');
  for (let index = 0; index < count; index++) {
    const host = nameAt(parts, index);
    inventory.addHost(host, { group, port, origin });
    for (const variable of variables) inventory.set(host, variable);
  }
}

/** An IPv6 address has a port only in brackets. Colons within a range do not count. */
function withoutPort(pattern: string): { name: string; port: number | null } {
  const [, name = '', port] = /^(.+):(\d+)$/.exec(pattern) ?? [];
  const hasColon = (text: string) => text.split(RANGE).some((part, at) => at % 2 === 0 && part.includes(':'));
  // Ansible finds no port after a name that is only a range.
  if (/^\[\w*:\w+(:\d+)?\]$/.test(name)) return { name: pattern, port: null };
  if (/^\[[^[\]]*(\[[^[\]]*\][^[\]]*)*\]$/.test(name)) return { name: name.slice(1, -1), port: Number(port) };
  return port === undefined || hasColon(name) ? { name: pattern, port: null } : { name, port: Number(port) };
}

interface Part {
  readonly count: number;
  readonly at: (index: number) => string;
}

/** The last range changes fastest. */
function nameAt(parts: readonly Part[], index: number): string {
  let [name, rest] = ['', index];
  for (const { count, at } of parts.toReversed()) [name, rest] = [at(rest % count) + name, Math.floor(rest / count)];
  return name;
}

function textOf(text: string, origin: SourceLocation): Part {
  if (/[[\]]/.test(text)) refuseInventory(origin, 'the brackets of a range do not match.');
  return { count: 1, at: () => text };
}

function rangeOf(range: string, origin: SourceLocation): Part {
  const [, first, last, step = '1'] =
    /^(\d{0,15}):(\d{1,15})(?::(\d{1,9}))?$/.exec(range) ?? /^([a-z]):([a-z])(?::(\d{1,9}))?$/i.exec(range) ?? [];
  if (first === undefined || last === undefined || Number(step) === 0)
    refuseInventory(origin, 'write a range as [1:9], [01:20], [a:f], or with a step as [1:9:2].');
  const isLetters = LETTERS.includes(last);
  const [from, to] = isLetters ? [LETTERS.indexOf(first), LETTERS.indexOf(last)] : [Number(first), Number(last)];
  if (isLetters && from > to) refuseInventory(origin, 'the range ends before it begins.');
  const digits = /^0\d/.test(first) ? first.length : 0;
  if (digits > 0 && last.length !== digits)
    refuseInventory(origin, 'with leading zeros, both ends of a range must have the same length.');
  const written = (value: number) => (isLetters ? LETTERS.charAt(value) : String(value).padStart(digits, '0'));
  return {
    count: Math.max(0, Math.floor((to - from) / Number(step)) + 1),
    at: (index) => written(from + index * Number(step)),
  };
}
