/** Reads an inventory with the files of variables beside it, like `ansible-inventory --list`. Runs and decrypts nothing. */
import { dirname, extname, join } from 'node:path';
import { shellQuote } from '../ssh/basics/shell-command.ts';
import { type InventoryFileFilter, InventoryFiles } from './files.ts';
import { readIniInventory } from './ini-format.ts';
import {
  Inventory,
  type ResolvedAnsibleHost,
  type InventoryVariable,
  type InventoryVariableFiles,
  type InventoryVariables,
} from './inventory.ts';
import { refuseInventory } from './problems.ts';
import { YamlInventoryFile } from './yaml-format.ts';

export interface ParsedInventory {
  readonly hosts: ResolvedAnsibleHost[];
  /** Without `all`. */
  readonly groups: string[];
  readonly warnings: string[];
  /** As given, or the inventory's folder. */
  readonly workingFolder: string;
}

interface Reading {
  readonly inventory: Inventory;
  readonly files: InventoryFiles;
}

/** Files of variables have these extensions. Only the first that exists counts. */
const EXTENSIONS = ['', '.yml', '.yaml', '.json'];
const isOfVariables: InventoryFileFilter = (name, isFolder) => (isFolder ? [''] : EXTENSIONS).includes(extname(name));
const isOfInventory: InventoryFileFilter = (name) =>
  !/^(host_vars|group_vars|vars_plugins)$|\.(pyc|pyo|swp|bak|rpm|md|txt|rst|orig|cfg|retry)$/.test(name);
const isEncrypted = (text: string) => text.startsWith('$ANSIBLE_VAULT;');

/** Both paths are absolute and normalised. Throws FailureError `badInventory`. */
export async function readInventory(path: string, workingFolder?: string): Promise<ParsedInventory> {
  const reading = { inventory: new Inventory(), files: new InventoryFiles() };
  const { inventory, files } = reading;
  for (const file of await files.filesAt(path, isOfInventory)) {
    const unread = addFile(inventory, await files.text(file), file);
    if (unread === null) continue;
    if (file === path) refuseInventory({ file }, unread, writeItOut(path));
    inventory.warn({ file }, `${unread} Its hosts and variables are missing.`);
  }
  const own = (await files.isFolder(path)) ? path : dirname(path);
  const folders: InventoryVariableFiles[] = [];
  for (const folder of new Set([own, workingFolder ?? own]))
    folders.push({
      groups: await variablesIn(join(folder, 'group_vars'), inventory.groupNames, reading),
      hosts: await variablesIn(join(folder, 'host_vars'), inventory.hostNames, reading),
    });
  return {
    hosts: inventory.hostsWith(folders),
    groups: inventory.groupNames.filter((name) => name !== 'all'),
    warnings: inventory.warnings,
    workingFolder: workingFolder ?? own,
  };
}

function writeItOut(path: string): string {
  return `Export the inventory with Ansible and import the resulting file, which will include any secrets: ansible-inventory -i ${shellQuote(path)} --list > listed.json`;
}

/** Returns why the file is not read, or null. */
function addFile(inventory: Inventory, text: string, file: string): string | null {
  if (isEncrypted(text)) return 'this file is encrypted with Ansible Vault, which Synod does not decrypt.';
  if (text.startsWith('#!') || text.includes('\0'))
    return 'this is a script or a binary file, and Synod does not run dynamic inventories.';
  if (extname(file) === '.toml') return 'Synod reads inventories in INI and YAML, not in TOML.';
  if (isYaml(text)) {
    const yaml = new YamlInventoryFile(inventory, text, file);
    if (yaml.isPlugin) return 'this file configures an inventory plugin, which Synod does not run.';
    yaml.addGroups();
  } else readIniInventory(inventory, text, file);
  return null;
}

/** Ansible tries each format. Checking the first line gives the same result, and errors then name the right format. */
function isYaml(text: string): boolean {
  const first = /^[^\S\n]*[^\s#;].*/m.exec(text)?.[0] ?? '';
  return /^(---|%YAML|\{|[^=#]*:(\s|$))/.test(first.trim());
}

/** `folder`: group_vars or host_vars. Each owner may have a file there, or a folder of files. */
async function variablesIn(
  folder: string,
  owners: readonly string[],
  reading: Reading,
): Promise<Map<string, InventoryVariables>> {
  const { inventory, files } = reading;
  const present = new Set(await files.namesIn(folder));
  const found = new Map<string, InventoryVariables>();
  for (const owner of owners) {
    const name = EXTENSIONS.map((extension) => owner + extension).find((one) => present.has(one));
    if (name === undefined) continue;
    const variables = new Map<string, InventoryVariable>();
    for (const file of await files.filesAt(join(folder, name), isOfVariables)) {
      const text = await files.text(file);
      if (isEncrypted(text))
        inventory.warn({ file }, 'this file is encrypted with Ansible Vault, so its variables are not read.');
      else
        for (const variable of new YamlInventoryFile(inventory, text, file).variables())
          variables.set(variable.name, variable);
    }
    found.set(owner, variables);
  }
  return found;
}
