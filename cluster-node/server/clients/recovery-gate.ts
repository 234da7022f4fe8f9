/**
 * Reserves a new generation's first slot for the console's test write, which commits the restore or recovery. That slot
 * supersedes the old data, and a lost majority may have returned where no recovered node can hear it. The console
 * looks for it right before it writes.
 */
import type { KvOperation } from '../../kv/command.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import { VERIFY_KEY_PREFIX } from '../../shared/contract/clients/key-selection.ts';
import { generationHasServed } from '../../shared/contract/cluster/generation.ts';
import type { NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { Requester } from '../api/backend/backend.ts';
import type { AlarmRegistry } from '../events/alarms.ts';

/** Counted from the first election. A running recovery usually needs less to look for the lost majority. */
const ALARM_AFTER_MS = 5000;

const formerQuorumAlarm = {
  kind: 'formerQuorum',
  text: 'requests are refused because former members have returned and may have newer writes; abandon the recovery to keep them',
} as const;

const unfinishedAlarm = {
  kind: 'recoveryUnfinished',
  text: 'writes and logins are refused until the restore or recovery finishes; if it was interrupted, continue or abandon it',
} as const;

interface RecoveryGateDeps {
  readonly config: Pick<NodeConfig, 'generation' | 'seed'>;
  readonly loop: { status(): Pick<PaxosCoreStatus, 'believedLeader' | 'decidedUpTo' | 'peers'> };
  readonly links: { readonly isOvertaken: boolean };
  readonly alarms: Pick<AlarmRegistry, 'raise' | 'clear'>;
}

export class RecoveryGate {
  readonly #deps: RecoveryGateDeps;
  #isShut: boolean;
  #waitsSinceMs: number | undefined;

  constructor(deps: RecoveryGateDeps) {
    this.#deps = deps;
    this.#isShut = deps.config.generation !== undefined;
  }

  get isShut(): boolean {
    const { config, loop } = this.#deps;
    this.#isShut &&= !generationHasServed(loop.status().decidedUpTo, config.seed);
    return this.#isShut;
  }

  refuses(operation: KvOperation, by: Pick<Requester, 'isConsole'> | undefined): boolean {
    return this.isShut && !(by?.isConsole && isTestWrite(operation));
  }

  /** Call this often; `nowMs` is monotonic. */
  checkAlarms(nowMs: number): void {
    const { links, alarms } = this.#deps;
    if (links.isOvertaken) alarms.raise(formerQuorumAlarm);
    else alarms.clear({ kind: 'formerQuorum', text: 'former members no longer hold the recovery back' });
    const waits = this.#waitsForConsole();
    if (waits) this.#waitsSinceMs ??= nowMs;
    if (waits && nowMs - (this.#waitsSinceMs ?? nowMs) >= ALARM_AFTER_MS) alarms.raise(unfinishedAlarm);
    else
      alarms.clear({
        kind: 'recoveryUnfinished',
        text: 'this node no longer waits for the test write of a restore or recovery',
      });
  }

  /** False for a node that has no leader, or that merely lags behind the first write. */
  #waitsForConsole(): boolean {
    const { config, loop, links } = this.#deps;
    if (!this.isShut || links.isOvertaken) return false;
    const { believedLeader, peers } = loop.status();
    return believedLeader !== 0 && !peers.some(({ decidedUpTo }) => generationHasServed(decidedUpTo, config.seed));
  }
}

/** Where the quota refuses puts, the console only deletes its key. */
function isTestWrite({ kind, request }: KvOperation): boolean {
  return (
    (kind === 'put' || kind === 'deleteRange') && Buffer.from(request.key).toString().startsWith(VERIFY_KEY_PREFIX)
  );
}
