/**
 * Keeps what a successor has found out about its former source, on every node. It is not in the log, so that it changes
 * neither how an entry is executed nor what a snapshot holds. If all nodes lose it, the log still says that writes are
 * lacking, though not how many.
 */
import type { AdminState } from '../../kv/admin/admin-state.ts';
import {
  type FormerSource,
  type FormerSourceNote,
  uncountedSourceAt,
} from '../../shared/contract/clients/former-source.ts';
import type { StandbyStop } from '../../shared/contract/clients/standby.ts';

/** After these, the standby's revisions are no longer those of its source. */
const OWN_REVISIONS = new Set<StandbyStop | null>(['wentBack', 'differs', 'recovered']);

interface Deps {
  readonly admin: () => Pick<AdminState, 'standby' | 'promotedAtRevision'>;
  readonly stored: FormerSourceNote | null;
  readonly onChange: (note: FormerSourceNote) => void;
}

export class FormerSourceNotes {
  readonly #deps: Deps;
  #note: FormerSourceNote | null;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#note = deps.stored;
  }

  /** null: this node has neither executed the promotion nor heard of the source since. */
  current(): FormerSourceNote | null {
    const { standby, promotedAtRevision } = this.#deps.admin();
    if (standby === null) return null;
    const { openedAt, stop } = standby;
    if (promotedAtRevision !== null && !OWN_REVISIONS.has(stop))
      this.hear({ openedAt, version: 1, found: uncountedSourceAt(promotedAtRevision, { mayLackMore: false }) });
    return this.#note?.openedAt === openedAt ? this.#note : null;
  }

  /** `before`: the result of `current` before the source was asked. */
  update(before: FormerSourceNote | null, found: FormerSource): void {
    const openedAt = this.#deps.admin().standby?.openedAt ?? 0;
    this.hear({ openedAt, version: before === null ? 0 : before.version + 1, found });
  }

  hear(note: FormerSourceNote): void {
    if (note.openedAt !== this.#deps.admin().standby?.openedAt) return;
    if (note.openedAt === this.#note?.openedAt && note.version <= this.#note.version) return;
    this.#note = note;
    this.#deps.onChange(note);
  }
}
