/** A change that somebody has made to a host or to a cluster's configuration. It is evidence, and never a cause. */
import * as z from 'zod';
import { stringOf } from './string-kinds.ts';

export const changeKindSchema = z.enum([
  'reboot',
  'package',
  'login',
  'sudo',
  /** A file that Synod installs: the node's unit, configuration or certificates. */
  'file',
  'dropIn',
  'firewall',
  'mount',
  'address',
  'route',
  /** Users, roles and authentication. */
  'access',
  'member',
  /** An entry of the audit log. */
  'operation',
]);

export const observedChangeSchema = z.object({
  kind: changeKindSchema,
  /** A clause, or with an `author` what follows the author's name. It has no key, no secret and no command's arguments. */
  text: stringOf('text'),
  /** The prefix that contains all keys of a changed permission. */
  prefix: stringOf('key').optional(),
  /** The client that has made the change through etcd's API. */
  author: z
    .object({
      address: stringOf('address'),
      certificate: stringOf('client').nullable(),
      user: stringOf('client').nullable(),
    })
    .optional(),
  /** The users and roles that the change is about. Missing: it is about no particular ones. */
  clients: z.array(stringOf('client')).optional(),
  /** The change was found by a periodic check, so it may have happened up to this much later than its time. */
  withinMs: z.number().optional(),
});
export type ObservedChange = z.infer<typeof observedChangeSchema>;
