/**
 * Freezes a source that was replaced while it was down, before it serves a client. Its successor would do that too, but
 * only once it reaches the source, which would acknowledge writes until then.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import type { AdminState } from '../../kv/admin/admin-state.ts';
import type { KvOperation } from '../../kv/command.ts';
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import {
  AFTER_PROMOTION,
  DETACHED_FREEZE,
  freezeMemberId,
  isStandbyStage,
  replacementSchema,
} from '../../shared/contract/clients/standby.ts';
import { AlarmType } from '../../shared/contract/etcd/rpc.ts';
import type { StateFile } from '../../storage/state-file.ts';

/** Identifies a standby in the alarms with which it freezes its source. */
export const freezeIdOf = (clusterId: string) => hash('sha256', clusterId, 'buffer').readUIntBE(0, 3);

/** `sinceUnixMs`: the note is from an earlier start, which was at this time. */
export const freezeNoteSchema = replacementSchema.extend({ sinceUnixMs: z.number().optional() });
export type FreezeNote = z.infer<typeof freezeNoteSchema>;

type NoteFile = Pick<StateFile<FreezeNote>, 'readSync' | 'write'>;

/** Moves the note that a console has left for this start to `pending`, so that it survives a crash without a quorum. */
export function takeReplacement(
  { given, pending }: { given: NoteFile; pending: NoteFile },
  nowUnixMs: number,
): FreezeNote | null {
  const replacement = given.readSync();
  if (replacement === null) return pending.readSync();
  pending
    .write({ ...replacement, sinceUnixMs: nowUnixMs })
    .then(() => given.write(null))
    .catch(() => undefined);
  return replacement;
}

interface Deps {
  /** The note is no longer needed. */
  readonly onSettled?: () => void;
  /** Catches up, and returns the time of the last write before this node's start. null: unknown. */
  readonly lastWriteBeforeStart?: () => Promise<number | null>;
  readonly admin: () => Pick<AdminState, 'freeze' | 'awaitsSuccessor' | 'standby' | 'isUsed'>;
  readonly propose: (operation: KvOperation, user: string | undefined) => Promise<unknown>;
}

export class SelfFreeze {
  readonly #deps: Deps;
  #replacement: FreezeNote | null;
  #isProposing = false;

  /** `replacement` null: the cluster is not known to be replaced. */
  constructor(replacement: FreezeNote | null, deps: Deps) {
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
    this.#settle();
    return false;
  }

  /** Call it often. It proposes the freeze until the log has it. */
  poll(): void {
    if (!this.isPending || this.#replacement === null || this.#isProposing) return;
    this.#isProposing = true;
    void this.#freeze(this.#replacement)
      // Without a quorum it fails, and the next poll tries again.
      .catch(() => undefined)
      .finally(() => (this.#isProposing = false));
  }

  async #freeze({ successorId, isDetached, sinceUnixMs }: FreezeNote): Promise<void> {
    // While this node was down, the others may have logged the freeze, and then been thawed to serve as the only side.
    // If they were never frozen, that is left to the successor or a console, as after any start without a note.
    if (sinceUnixMs !== undefined && ((await this.#deps.lastWriteBeforeStart?.()) ?? 0) > sinceUnixMs)
      return this.#settle();
    const freeze = isDetached ? DETACHED_FREEZE : { standby: freezeIdOf(successorId), attempt: AFTER_PROMOTION };
    const alarm = { memberId: String(freezeMemberId(freeze)), type: AlarmType.CORRUPT } as const;
    const user = this.#deps.admin().isUsed ? CONSOLE_USER : undefined;
    await this.#deps.propose({ kind: 'admin', request: { verb: 'alarm activate', alarm } }, user);
  }

  #settle(): void {
    this.#replacement = null;
    this.#deps.onSettled?.();
  }
}
