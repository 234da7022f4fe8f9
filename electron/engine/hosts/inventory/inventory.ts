/** The groups, hosts and variables of an inventory, and Ansible's rules for which variable counts. Pure. */
import { encodingProblem } from '../../../contract/basics/text-file.ts';
import { withSourceLocation, type SourceLocation, refuseInventory } from './problems.ts';

export const MAX_INVENTORY_HOSTS = 10_000;
/** Each member of another program's JSON looks like a group, and a group takes a kilobyte of memory. */
export const MAX_INVENTORY_GROUPS = 50_000;
/** Limits the total number of variables and group memberships, after ranges, aliases and child groups are expanded. */
export const MAX_INVENTORY_ENTRIES = 1_000_000;
const MAX_NAME_CHARACTERS = 253;
const MAX_WARNINGS = 100;

/** No setting of a login is a list or a map, so their content is not kept. */
export type InventoryValue = string | number | boolean | null | { readonly unread: 'vault' | 'collection' };

export interface InventoryVariable {
  readonly name: string;
  readonly value: InventoryValue;
  /** How a number is written, such as 1.10 for the value 1.1. */
  readonly digits?: string | undefined;
  readonly origin: SourceLocation;
}
export type InventoryVariables = ReadonlyMap<string, InventoryVariable>;

/** What group_vars and host_vars of one folder hold, by the name of the group or host. */
export interface InventoryVariableFiles {
  readonly groups: ReadonlyMap<string, InventoryVariables>;
  readonly hosts: ReadonlyMap<string, InventoryVariables>;
}

interface Group {
  readonly name: string;
  /** The parent groups, each with the line that declares the relation. */
  readonly parents: Map<Group, SourceLocation>;
  readonly children: Group[];
  readonly variables: Map<string, InventoryVariable>;
  priority: number;
  /** The longest path from `all`. Set by `hostsWith`. */
  depth: number;
}

interface Host {
  readonly origin: SourceLocation;
  readonly groups: Set<Group>;
  readonly variables: Map<string, InventoryVariable>;
}

/** A host as `ansible-inventory --list` shows it. */
export interface ResolvedAnsibleHost {
  readonly name: string;
  /** Where the host is named first. */
  readonly origin: SourceLocation;
  /** Without `all`. A later group's variables win. */
  readonly groups: string[];
  readonly variable: (name: string) => InventoryVariable | undefined;
}

/** Methods throw FailureError `badInventory`. */
export class Inventory {
  readonly #groups = new Map<string, Group>();
  readonly #hosts = new Map<string, Host>();
  readonly #all = this.#group('all');
  readonly #ungrouped = this.#group('ungrouped');
  #entries = 0;
  readonly warnings: string[] = [];

  get groupNames(): string[] {
    return [...this.#groups.keys()];
  }

  get hostNames(): string[] {
    return [...this.#hosts.keys()];
  }

  hasGroup(name: string): boolean {
    return this.#groups.has(name);
  }

  warn(origin: SourceLocation, text: string): void {
    if (this.warnings.length < MAX_WARNINGS) this.warnings.push(withSourceLocation(origin, text));
    else this.warnings[MAX_WARNINGS] = 'Further warnings are not shown.';
  }

  /** Bounds the work, because a short file can stand for any number of entries. */
  count(origin: SourceLocation, entries = 1): void {
    this.#entries += entries;
    if (this.#entries > MAX_INVENTORY_ENTRIES)
      refuseInventory(
        origin,
        `with ranges, aliases and child groups expanded, an inventory can have at most ${MAX_INVENTORY_ENTRIES} entries.`,
      );
  }

  addGroup(name: string, origin: SourceLocation): void {
    checkInventoryName(name, origin);
    this.count(origin);
    this.#group(name);
    if (this.#groups.size > MAX_INVENTORY_GROUPS)
      refuseInventory(origin, `an inventory can have at most ${MAX_INVENTORY_GROUPS} groups.`);
  }

  addChild(parent: string, child: string, origin: SourceLocation): void {
    const [above, below] = [this.#group(parent), this.#group(child)];
    if (below.parents.has(above)) return;
    below.parents.set(above, origin);
    above.children.push(below);
  }

  /** `port`: from "name:port". Like Ansible, takes it only where the host is named first. */
  addHost(name: string, { group, port, origin }: { group: string; port: number | null; origin: SourceLocation }): void {
    this.count(origin);
    const known = this.#hosts.get(name);
    const host = known ?? { origin, groups: new Set(), variables: new Map() };
    host.groups.add(this.#group(group));
    if (known) return;
    if (this.#hosts.size === MAX_INVENTORY_HOSTS) refuseTooManyHosts(origin);
    if (port) host.variables.set('ansible_port', { name: 'ansible_port', value: port, origin });
    this.#hosts.set(name, host);
  }

  /** Like Ansible, gives the variable to the group if a group and a host have that name. */
  set(owner: string, variable: InventoryVariable): void {
    const { name, value, origin } = variable;
    this.count(origin);
    const group = this.#groups.get(owner);
    if (group === undefined || name !== 'ansible_group_priority')
      (group ?? this.#hosts.get(owner))?.variables.set(name, variable);
    else if (typeof value !== 'object' && Number.isFinite(Number(value))) group.priority = Math.trunc(Number(value));
    else refuseInventory(origin, `${name} is not a number.`);
  }

  /** Call it after the last file. A later folder's variables win. */
  hostsWith(folders: readonly InventoryVariableFiles[]): ResolvedAnsibleHost[] {
    this.#measureDepths();
    return [...this.#hosts].map(([name, host]) => {
      const groups = this.#groupsOf(host);
      const strongestFirst = [
        this.#all.variables,
        ...groups.map(({ variables }) => variables),
        ...folders.map((files) => files.groups.get('all')),
        ...folders.flatMap((files) => groups.map((group) => files.groups.get(group.name))),
        host.variables,
        ...folders.map((files) => files.hosts.get(name)),
      ]
        .filter((variables) => variables !== undefined && variables.size > 0)
        .reverse();
      const variable = (wanted: string) => strongestFirst.find((variables) => variables?.has(wanted))?.get(wanted);
      return { name, origin: host.origin, groups: groups.map((group) => group.name), variable };
    });
  }

  #group(name: string): Group {
    const group = this.#groups.get(name) ?? {
      name,
      parents: new Map(),
      children: [],
      variables: new Map(),
      priority: 1,
      depth: 1,
    };
    this.#groups.set(name, group);
    return group;
  }

  /** Visits a group after all its parents. Those that are never visited are in or below a loop. */
  #measureDepths(): void {
    const aboveAll = this.#all.parents.values().next().value;
    if (aboveAll) refuseInventory(aboveAll, 'the group "all" cannot be a child of another group.');
    this.#all.depth = 0;
    const waiting = new Map([...this.#groups.values()].map((group) => [group, group.parents.size]));
    const ready = [...waiting.keys()].filter(({ parents }) => parents.size === 0);
    for (const group of ready) {
      waiting.delete(group);
      for (const child of group.children) {
        child.depth = Math.max(child.depth, group.depth + 1);
        waiting.set(child, (waiting.get(child) ?? 0) - 1);
        if (waiting.get(child) === 0) ready.push(child);
      }
    }
    const seen = new Set<Group>();
    for (let group = waiting.keys().next().value; group !== undefined;) {
      seen.add(group);
      const [parent, origin] = [...group.parents].find(([one]) => waiting.has(one)) ?? [];
      if (parent && origin && seen.has(parent)) refuseInventory(origin, `the group ${group.name} contains itself.`);
      group = parent;
    }
  }

  #groupsOf(host: Host): Group[] {
    const groups = new Set([...host.groups].filter((group) => group !== this.#all && group !== this.#ungrouped));
    if (groups.size === 0) groups.add(this.#ungrouped);
    for (const { parents } of groups) {
      this.count(host.origin, parents.size);
      for (const parent of parents.keys()) if (parent !== this.#all) groups.add(parent);
    }
    return [...groups].sort((a, b) => a.depth - b.depth || a.priority - b.priority || (a.name < b.name ? -1 : 1));
  }
}

export function refuseTooManyHosts(origin: SourceLocation): never {
  return refuseInventory(origin, `an inventory can have at most ${MAX_INVENTORY_HOSTS} hosts.`);
}

/** Also rejects a misplaced variable. Ansible would take it for a name, and Synod would then display its value. */
export function checkInventoryName(name: string, origin: SourceLocation): void {
  const problem = encodingProblem(name);
  if (problem !== null) refuseInventory(origin, `${problem}.`);
  if (name === '' || name.length > MAX_NAME_CHARACTERS)
    refuseInventory(origin, `a name must have 1 to ${MAX_NAME_CHARACTERS} characters.`);
  if (name.includes('=')) refuseInventory(origin, 'found a variable where a host or group name is expected.');
}
