/** Hosts in an Ansible inventory. The engine returns only their labels, addresses and SSH login, and never a password. */
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { labelKeySchema, MAX_HOST_LABELS } from '../model/labels.ts';
import { sshConfigHostSchema, jumpHostsInputSchema } from '../model/login.ts';
import { failureSchema, hostAddressSchema } from '../model/model.ts';

/** A path on the engine's computer. */
const pathSchema = z
  .string()
  .max(4096)
  .regex(/^([/~\\]|[a-z]:)/i, 'specify a path that starts with / or ~');

const VARIABLE = /^[A-Za-z_]\w{0,99}$/;

/** Parses a comma-separated list of `LABEL=VARIABLE` or `VARIABLE`. Returns an error message if an item is invalid. */
export function parseInventoryLabelMap(text: string): Map<string, string> | string {
  const sources = new Map([
    ['site', 'site'],
    ['rack', 'rack'],
  ]);
  for (const word of text.match(/[^\s,]+/g) ?? []) {
    const [label = '', variable = label, ...more] = word.split('=');
    const key = label.toLowerCase();
    if (more.length > 0 || !labelKeySchema.safeParse(key).success || !VARIABLE.test(variable))
      return `write "${word}" as LABEL=VARIABLE, such as site=datacenter`;
    if (variable.startsWith('ansible_')) return `${variable} is a built-in Ansible variable and may contain a secret`;
    sources.set(key, variable);
  }
  return sources.size > MAX_HOST_LABELS ? `a host can have at most ${MAX_HOST_LABELS} labels` : sources;
}

export const inventoryRequestSchema = z.object({
  /** A file, or a folder of them. */
  path: pathSchema,
  /**
   * The folder in which Ansible is run. Its group_vars and host_vars count too, and paths of keys start there. Default:
   * the inventory's folder.
   */
  workingFolder: pathSchema.optional(),
  /** These three fields override the inventory's variables, which are then not read. */
  user: hostAddressSchema.shape.user.optional(),
  keyFile: pathSchema.optional(),
  via: jumpHostsInputSchema.optional(),
  /** Variables that become labels, such as "site=datacenter,room". Those named `site` and `rack` do by default. */
  labelFrom: z
    .string()
    .max(2000)
    .superRefine((text, context) => {
      const sources = parseInventoryLabelMap(text);
      if (typeof sources === 'string') context.addIssue(sources);
    })
    .optional(),
});
export type InventoryRequest = z.infer<typeof inventoryRequestSchema>;

/** A host's groups and their parent groups, except `all`. A later group's variables win. */
const groupsSchema = z.array(z.string());

/** `alias` is the name in the inventory. What the inventory does not set comes from the SSH configuration. */
export const inventoryHostSchema = sshConfigHostSchema.extend({
  groups: groupsSchema,
  /** The input for `hosts.add`. */
  login: hostAddressSchema,
});
export type InventoryHost = z.infer<typeof inventoryHostSchema>;

export const inventoryViewSchema = z.object({
  hosts: z.array(inventoryHostSchema),
  /** Hosts whose login is not known. */
  skipped: z.array(z.object({ alias: z.string(), groups: groupsSchema, failure: failureSchema })),
  /** Without `all`. */
  groups: z.array(z.string()),
  /** Files and entries that were not read. */
  warnings: z.array(z.string()),
});
export type InventoryView = z.infer<typeof inventoryViewSchema>;

export const inventoryCalls = {
  /** Runs nothing of the inventory, and contacts no host. Fails with `badInventory`. */
  readInventory: call({ role: 'admin', ...ownData })
    .input(inventoryRequestSchema)
    .output(inventoryViewSchema),
};
