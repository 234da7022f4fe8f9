import { oc } from '@orpc/contract';
import * as z from 'zod';
import { clusterIdSchema, failureSchema } from './model.ts';
import type { Role } from './person.ts';

/** The input of a call that waits for hosts. With a cluster, it waits only for that cluster's hosts. */
export const optionalClusterInputSchema = z.object({ clusterId: clusterIdSchema.optional() }).nullish();

/** The reason for a change, for the audit log. */
export const optionalWhySchema = z.string().max(500).nullish();

/** What the engine's gate must know about a call, or about a kind of change. */
export interface CallRules {
  /** The least role that may make it. */
  readonly role: Role;
  /**
   * What happens while this console lacks the newest record of a cluster that the input names. `independent`: the
   * answer does not come from that record, so the call never waits for it. `answered`: the call refuses in its own way,
   * or must work nevertheless; a preview gets a warning.
   */
  readonly whenBehind: 'independent' | 'answered' | 'refused';
  /**
   * What happens while a cluster that the input names needs an upgrade. `refusedOnItsHosts`: the input names hosts,
   * which go down with all their nodes.
   */
  readonly beforeUpgrade: 'allowed' | 'refused' | 'refusedOnItsHosts';
  /**
   * Reads the record on the hosts first. `hostsWithNews` is for calls that screens poll. Missing: a record as recent as
   * the last samples is enough.
   */
  readonly rereads?: 'allHosts' | 'hostsWithNews';
  /** The answer lists refusals and warnings, to which the gate adds its own. */
  readonly isPreview?: true;
  /** The input's `from` may be a backup's name, which contains its cluster. */
  readonly namesBackup?: true;
  /** The rules that differ for this input. It sees the input before its validation. */
  readonly forInput?: (input: never) => Partial<CallRules>;
}

/** The call needs no cluster's record and no node's API: it uses this console's own data, or only a host. */
export const ownData = { whenBehind: 'independent', beforeUpgrade: 'allowed' } as const;
/** A cluster's nodes or their hosts give the answer. */
export const fromHosts = { whenBehind: 'independent', beforeUpgrade: 'refused' } as const;

/** Begins the definition of a call. Every failed call reports `FAILED`, with host, command, cause and next step. */
export function call(rules: CallRules) {
  return oc.$meta(rules).errors({
    FAILED: { message: 'The engine could not complete the request', data: failureSchema },
  });
}

/** A call of the contract, or the engine's implementation of it. */
export interface DeclaredCall {
  readonly '~orpc': { readonly meta: CallRules };
}

/** The rules for one input. An input that its rule cannot read needs an admin. */
export function rulesFor(rules: CallRules, input: unknown): CallRules {
  try {
    return { ...rules, ...rules.forInput?.(input as never) };
  } catch {
    return { ...rules, role: 'admin' };
  }
}
