/**
 * Freezes a source that was replaced while it was down, before it serves a client. Its successor would do that too, but
 * only once it reaches the source, which would acknowledge writes until then.
 */
import { hash } from 'node:crypto';
import type { AdminState } from '../../kv/admin/admin-state.ts';
import type { KvOperation } from '../../kv/command.ts';
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import {
  AFTER_PROMOTION,
  DETACHED_FREEZE,
  freezeMemberId,
  isStandbyStage,
  type Replacement,
} from '../../shared/contract/clients/standby.ts';
import { AlarmType } from '../../shared/contract/etcd/rpc.ts';
import type { StateFile } from '../../storage/state-file.ts';

/** Identifies a standby in the alarms with which it freezes its source. */
export const freezeIdOf = (clusterId: string) => hash('sha256', clusterId, 'buffer').readUIntBE(0, 3);

type Note = Pick<StateFile<Replacement>, 'readSync' | 'write'>;

/** Moves the note that a console has left for this start to `pending`, so that it survives a crash without a quorum. */
export function takeReplacement({ given, pending }: { given: Note; pending: Note }): Replacement | null {
  const replacement = given.readSync();
  if (replacement === null) return pending.readSync();
  pending
    .write(replacement)
    .then(() => given.write(null))
    .catch(() => undefined);
  return replacement;
}

interface Deps {
  /** The note is no longer needed. */
  readonly onSettled?: () => void;
  readonly admin: () => Pick<AdminState, 'freeze' | 'awaitsSuccessor' | 'standby' | 'isUsed'>;
  readonly propose: (operation: KvOperation, user: string | undefined) => Promise<unknown>;
}

export class SelfFreeze {
  readonly #deps: Deps;
  #replacement: Replacement | null;
  #isProposing = false;

  /** `replacement` null: the cluster is not known to be replaced. */
  constructor(replacement: Replacement | null, deps: Deps) {
    this.#replacement = replacement;
    this.#deps = deps;
  }

  /** The log still lacks the freeze, so the node must refuse clients by itself. */
  get isPending(): boolean {
    if (this.#replacement === null) return false;
    const { freeze, awaitsSuccessor, standby } = this.#deps.admin();
    const isLogged = freeze === 'replaced' && !(this.#replacement.isDetached && awaitsSuccessor);
    // A cluster that has become a standby is closed anyway, and must be able to open.
    if (!isLogged && !isStandbyStage(standby?.stage)) return true;
    this.#replacement = null;
    this.#deps.onSettled?.();
    return false;
  }

  /** Call it often. It proposes the freeze until the log has it. */
  poll(): void {
    if (!this.isPending || this.#replacement === null || this.#isProposing) return;
    const { successorId, isDetached } = this.#replacement;
    const freeze = isDetached ? DETACHED_FREEZE : { standby: freezeIdOf(successorId), attempt: AFTER_PROMOTION };
    const alarm = { memberId: String(freezeMemberId(freeze)), type: AlarmType.CORRUPT } as const;
    const user = this.#deps.admin().isUsed ? CONSOLE_USER : undefined;
    this.#isProposing = true;
    void this.#deps
      .propose({ kind: 'admin', request: { verb: 'alarm activate', alarm } }, user)
      // Without a quorum it fails, and the next poll tries again.
      .catch(() => undefined)
      .finally(() => (this.#isProposing = false));
  }
}
