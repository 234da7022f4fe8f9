/** Reads an inventory in Ansible's INI format. Pure. */
import { addHosts } from './host-pattern.ts';
import type { Inventory, Variable } from './inventory.ts';
import { type Origin, refuse } from './problems.ts';
import { iniValue } from './scalars.ts';
import { shellWords } from './shell-words.ts';

const SECTION = /^\[([^:\]\s]+)(?::(\w+))?\]\s*(?:#.*)?$/s;

/** Throws FailureError `badInventory`. */
export function readIni(inventory: Inventory, text: string, file: string): void {
  let [group, kind] = ['ungrouped', 'hosts'];
  // A group may be used before its own section.
  const onlyVariables = new Map<string, Origin>();
  const children: { parent: string; child: string; origin: Origin }[] = [];
  for (const [index, written] of text.split('\n').entries()) {
    const line = written.trim();
    if (line === '' || /^[#;]/.test(line)) continue;
    const origin = { file, line: index + 1 };
    if (line.startsWith('```')) refuse(origin, 'remove the ``` that Markdown puts around code.');
    const section = SECTION.exec(line);
    if (section !== null) {
      [, group = '', kind = 'hosts'] = section;
      if (!['hosts', 'vars', 'children'].includes(kind)) refuseSection(origin);
      if (kind !== 'vars') onlyVariables.delete(group);
      else if (!inventory.hasGroup(group)) onlyVariables.set(group, origin);
      inventory.addGroup(group, origin);
    } else if (line.startsWith('[') && line.endsWith(']')) refuseSection(origin);
    else if (kind === 'hosts') addHosts(inventory, { ...hostLine(line, origin), group, origin });
    else if (kind === 'vars') inventory.set(group, variableOf(line, origin));
    else children.push({ parent: group, child: childLine(line, origin), origin });
  }
  for (const [name, origin] of onlyVariables) refuse(origin, `there is no section [${name}] or [${name}:children].`);
  for (const { parent, child, origin } of children) {
    if (!inventory.hasGroup(child))
      refuse(origin, `this child of ${parent} is not a group: it has no section of its own.`);
    inventory.addChild(parent, child, origin);
  }
}

function refuseSection(origin: Origin): never {
  return refuse(origin, 'write a section as [group], [group:vars] or [group:children], without spaces.');
}

function hostLine(line: string, origin: Origin): { pattern: string; variables: Variable[] } {
  const [pattern = '', ...words] = shellWords(line, { comments: true }) ?? refuse(origin, 'a quote is not closed.');
  if (words.some((word) => !word.includes('=')))
    refuse(origin, 'after a host, write variables as name=value, with quotes around a value that has spaces.');
  return { pattern, variables: words.map((word) => variableOf(word, origin)) };
}

function variableOf(text: string, origin: Origin): Variable {
  const at = text.indexOf('=');
  if (at === -1) refuse(origin, 'in a :vars section, write name=value.');
  const written = text.slice(at + 1).trim();
  const value = iniValue(written);
  const digits = typeof value === 'number' ? written.split(/[\s#]/, 1)[0] : undefined;
  return { name: text.slice(0, at).trim(), value, digits, origin };
}

function childLine(line: string, origin: Origin): string {
  const [name = ''] = /^[^:\]\s]*/.exec(line) ?? [];
  return /^\s*(#|$)/.test(line.slice(name.length))
    ? name
    : refuse(origin, 'in a :children section, write one group on each line.');
}
