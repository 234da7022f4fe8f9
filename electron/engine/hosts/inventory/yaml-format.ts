/** Reads an inventory in Ansible's YAML format, and files of variables. JSON is YAML too. Pure. */
import { type ErrorCode, isMap, isScalar, isSeq, LineCounter, type Node } from 'yaml';
import { parseJsonTree } from '../../state/yaml/json-tree.ts';
import { MAX_YAML_DEPTH, type YamlProblem, parseYamlTree, type YamlOptions } from '../../state/yaml/yaml-tree.ts';
import { addHostsFromPattern } from './host-pattern.ts';
import { checkInventoryName, type Inventory, type InventoryValue, type InventoryVariable } from './inventory.ts';
import { type SourceLocation, refuseInventory } from './problems.ts';
import { parseYamlValue } from './scalars.ts';

/** About 70,000 variables. */
const MAX_TOKENS = 500_000;
const MAX_VALUES = 700_000;
/** Only blank lines can reach this limit before the others. */
const MAX_LINES = 2_000_000;

interface Entry {
  readonly name: string;
  readonly node: Node | null;
  readonly origin: SourceLocation;
}

/** The constructor and all methods throw FailureError `badInventory`. */
export class YamlInventoryFile {
  readonly #inventory: Inventory;
  readonly #file: string;
  readonly #lines = new LineCounter();
  readonly #root: Node | null;

  constructor(inventory: Inventory, text: string, file: string) {
    this.#inventory = inventory;
    this.#file = file;
    this.#lines.addNewLine(0);
    for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1))
      if (this.#lines.addNewLine(at + 1) > MAX_LINES)
        refuseInventory({ file }, `a file can have at most ${MAX_LINES} lines.`);
    const options: YamlOptions = {
      maxValues: MAX_VALUES,
      maxTokens: MAX_TOKENS,
      refuse: (offset, problem) => refuseInventory(this.#originAt(offset), described(problem)),
      visited: (values) => inventory.count({ file }, values),
    };
    this.#root = parseJsonTree(text, options) ?? parseYamlTree(text, options);
  }

  /** The file configures a plugin, which would fetch the hosts from elsewhere. */
  get isPlugin(): boolean {
    return this.#top('groups').some(({ name, node }) => name === 'plugin' && typeof valueOf(node) === 'string');
  }

  addGroups(): void {
    const groups = this.#top('groups');
    const meta = groups.find(({ name, node }) => name === '_meta' && isMap(node) && node.has('hostvars'));
    if (meta !== undefined) this.#addListing(meta, groups);
    else for (const entry of groups) this.#addGroup(entry);
  }

  variables(): InventoryVariable[] {
    return this.#top('variables').map(variableOf);
  }

  #top(what: string): Entry[] {
    return this.#entries(this.#root, `the file must be a map of ${what}.`);
  }

  /** Reads what `ansible-inventory --list` or an inventory script prints. Its names are literal, not patterns. */
  #addListing(meta: Entry, groups: readonly Entry[]): void {
    const inventory = this.#inventory;
    const addHost = ({ name, origin }: Entry, group: string) => {
      checkInventoryName(name, origin);
      inventory.addHost(name, { group, port: null, origin });
    };
    // Hosts come first, because a group would get the variables of a host that has the same name.
    const hostvars = this.#entries(meta.node, '').find(({ name }) => name === 'hostvars')?.node ?? null;
    for (const host of this.#entries(hostvars, 'hostvars must be a map of hosts.')) {
      addHost(host, 'all');
      for (const one of this.#entries(host.node, 'the variables of a host must be a map.'))
        inventory.set(host.name, variableOf(one));
    }
    for (const { name: group, node, origin } of groups.filter((one) => one !== meta)) {
      inventory.addGroup(group, origin);
      const sections = isSeq(node)
        ? [{ name: 'hosts', node, origin }]
        : this.#entries(node, 'a group must be a map of hosts, vars and children.');
      for (const section of sections)
        if (section.name === 'hosts') for (const host of this.#names(section)) addHost(host, group);
        else if (section.name === 'children') for (const child of this.#names(section)) this.#addChild(child, group);
        else if (section.name === 'vars')
          for (const one of this.#entries(section.node, 'vars must be a map.')) inventory.set(group, variableOf(one));
    }
  }

  #names({ name: section, node, origin }: Entry): Entry[] {
    const problem = `${section} must be a list of names.`;
    if (!isSeq<Node | null>(node)) refuseInventory(origin, problem);
    return node.items.map((item) => {
      const [name, at] = [valueOf(item), this.#originAt(item?.range?.[0])];
      return typeof name === 'string' ? { name, node: null, origin: at } : refuseInventory(at, problem);
    });
  }

  /** false: the entry is not a group. */
  #addGroup({ name: group, node, origin }: Entry): boolean {
    const inventory = this.#inventory;
    if (!isMap(node) && valueOf(node) !== null) {
      inventory.warn(origin, 'this entry is skipped, because a group must be a map of hosts, vars and children.');
      return false;
    }
    inventory.addGroup(group, origin);
    for (const section of this.#entries(node, '')) {
      if (section.name === 'hosts') for (const host of this.#section(section)) this.#addHosts(host, group);
      else if (section.name === 'vars') for (const one of this.#section(section)) inventory.set(group, variableOf(one));
      else if (section.name === 'children') for (const child of this.#section(section)) this.#addChild(child, group);
      else
        inventory.warn(
          section.origin,
          'this entry is skipped, because a group can have only hosts, vars and children.',
        );
    }
    return true;
  }

  #addChild(child: Entry, parent: string): void {
    if (!this.#addGroup(child) && !this.#inventory.hasGroup(child.name))
      refuseInventory(child.origin, 'a group must be a map of hosts, vars and children.');
    this.#inventory.addChild(parent, child.name, child.origin);
  }

  #addHosts({ name: pattern, node, origin }: Entry, group: string): void {
    const variables = this.#entries(node, 'the variables of a host must be a map.').map(variableOf);
    addHostsFromPattern(this.#inventory, { pattern, group, variables, origin });
  }

  /** A plain string is shorthand for a map with that string as its only key. */
  #section({ name, node, origin }: Entry): Entry[] {
    const only = valueOf(node);
    if (typeof only === 'string') return [{ name: only, node: null, origin }];
    return this.#entries(node, `${name} must be a map: end each name with a colon, and do not put "-" before it.`);
  }

  /** The last entry with a name counts. `problem`: the message if `node` is neither a map nor empty. */
  #entries(node: Node | null, problem: string): Entry[] {
    if (valueOf(node) === null) return [];
    if (!isMap<Node | null, Node | null>(node)) refuseInventory(this.#originAt(node?.range?.[0]), problem);
    const entries = node.items.map(({ key, value }): Entry => {
      const origin = this.#originAt((key ?? node).range?.[0]);
      if (!isScalar(key)) refuseInventory(origin, 'a name that starts with "[" or "{" needs quotes.');
      return { name: key.source ?? '', node: value, origin };
    });
    return [...new Map(entries.map((entry) => [entry.name, entry])).values()];
  }

  #originAt(offset = 0): SourceLocation {
    return { file: this.#file, line: this.#lines.linePos(offset).line };
  }
}

function variableOf({ name, node, origin }: Entry): InventoryVariable {
  const value = valueOf(node);
  return { name, value, digits: typeof value === 'number' && isScalar(node) ? node.source : undefined, origin };
}

function valueOf(node: Node | null): InventoryValue {
  if (node === null) return null;
  if (node.tag?.startsWith('!vault')) return { unread: 'vault' };
  // This is how Ansible writes an encrypted value in JSON.
  if (isMap(node) && node.items.length === 1 && node.has('__ansible_vault')) return { unread: 'vault' };
  // And this is a text from a dynamic source, in which it expands no templates.
  const unsafe = isMap(node) && node.items.length === 1 ? node.get('__ansible_unsafe') : undefined;
  if (typeof unsafe === 'string') return unsafe;
  if (!isScalar(node)) return { unread: 'collection' };
  const text = node.source ?? '';
  return node.type === 'PLAIN' && node.tag !== 'tag:yaml.org,2002:str' ? parseYamlValue(text) : text;
}

/** Replaces the YAML library's messages, because they quote the file, which may contain passwords. */
const SYNTAX: Partial<Record<ErrorCode, string>> = {
  BAD_INDENT: 'check the indentation, and that brackets are closed',
  TAB_AS_INDENT: 'indent with spaces, not with tabs',
  BAD_DQ_ESCAPE: 'within double quotes, write a backslash twice',
  MISSING_CHAR: 'a colon, a comma or a closing quote is missing here or before',
};

function described(problem: YamlProblem): string {
  switch (problem.kind) {
    case 'syntax':
      return `this is not valid YAML: ${SYNTAX[problem.code] ?? 'check indentation, colons and quotes'}.`;
    case 'unknownAlias':
      return 'this alias has no anchor before it. A string that starts with "*" needs quotes.';
    case 'secondDocument':
      return 'a file can contain only one YAML document.';
    case 'tooLong':
      return 'this is too long for YAML. Import the JSON that "ansible-inventory --list" prints instead.';
    case 'tooDeep':
      return `lists and maps can be nested at most ${MAX_YAML_DEPTH} levels deep.`;
    case 'tooManyValues':
      return `with its aliases expanded, a file can have at most ${MAX_VALUES} values.`;
  }
}
