/** Reads an inventory in Ansible's INI format. Pure. */
import { addHostsFromPattern } from './host-pattern.ts';
import type { Inventory, InventoryVariable } from './inventory.ts';
import { type SourceLocation, refuseInventory } from './problems.ts';
import { parseIniValue } from './scalars.ts';
import { splitShellWords } from './shell-words.ts';

const SECTION = /^\[([^:\]\s]+)(?::(\w+))?\]\s*(?:#.*)?$/s;

/** Throws FailureError `badInventory`. */
export function readIniInventory(inventory: Inventory, text: string, file: string): void {
  let [group, kind] = ['ungrouped', 'hosts'];
  // Groups that so far have only a `vars` section. They are checked at the end, because a group may be defined later.
  const onlyVariables = new Map<string, SourceLocation>();
  const children: { parent: string; child: string; origin: SourceLocation }[] = [];
  for (const [index, written] of text.split('\n').entries()) {
    const line = written.trim();
    if (line === '' || /^[#;]/.test(line)) continue;
    const origin = { file, line: index + 1 };
    if (line.startsWith('```')) refuseInventory(origin, 'remove the ``` that Markdown puts around code.');
    const section = SECTION.exec(line);
    if (section !== null) {
      [, group = '', kind = 'hosts'] = section;
      if (!['hosts', 'vars', 'children'].includes(kind)) refuseSection(origin);
      if (kind !== 'vars') onlyVariables.delete(group);
      else if (!inventory.hasGroup(group)) onlyVariables.set(group, origin);
      inventory.addGroup(group, origin);
    } else if (line.startsWith('[') && line.endsWith(']')) refuseSection(origin);
    else if (kind === 'hosts') addHostsFromPattern(inventory, { ...hostLine(line, origin), group, origin });
    else if (kind === 'vars') inventory.set(group, variableOf(line, origin));
    else children.push({ parent: group, child: childLine(line, origin), origin });
  }
  for (const [name, origin] of onlyVariables)
    refuseInventory(origin, `there is no section [${name}] or [${name}:children].`);
  for (const { parent, child, origin } of children) {
    if (!inventory.hasGroup(child))
      refuseInventory(origin, `this child of ${parent} is not a group: it has no section of its own.`);
    inventory.addChild(parent, child, origin);
  }
}

function refuseSection(origin: SourceLocation): never {
  return refuseInventory(origin, 'write a section as [group], [group:vars] or [group:children], without spaces.');
}

function hostLine(line: string, origin: SourceLocation): { pattern: string; variables: InventoryVariable[] } {
  const [pattern = '', ...words] =
    splitShellWords(line, { comments: true }) ?? refuseInventory(origin, 'a quote is not closed.');
  if (words.some((word) => !word.includes('=')))
    refuseInventory(origin, 'after a host, write variables as name=value, with quotes around a value that has spaces.');
  return { pattern, variables: words.map((word) => variableOf(word, origin)) };
}

function variableOf(text: string, origin: SourceLocation): InventoryVariable {
  const at = text.indexOf('=');
  if (at === -1) refuseInventory(origin, 'in a :vars section, write name=value.');
  const written = text.slice(at + 1).trim();
  const value = parseIniValue(written);
  const digits = typeof value === 'number' ? written.split(/[\s#]/, 1)[0] : undefined;
  return { name: text.slice(0, at).trim(), value, digits, origin };
}

function childLine(line: string, origin: SourceLocation): string {
  const [name = ''] = /^[^:\]\s]*/.exec(line) ?? [];
  return /^\s*(#|$)/.test(line.slice(name.length))
    ? name
    : refuseInventory(origin, 'in a :children section, write one group on each line.');
}
