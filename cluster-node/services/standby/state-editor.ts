/** Changes the replicated state of a standby, provided that nobody else has since the editor was opened. */
import type { StandbyChange } from '../../kv/admin/admin-change.ts';
import type { StandbyState } from '../../kv/admin/standby-state.ts';
import type { StandbyNodeAccess } from './source.ts';

export class StandbyEditor {
  readonly #node: StandbyNodeAccess;
  #state: StandbyState;

  private constructor(node: StandbyNodeAccess, state: StandbyState) {
    this.#node = node;
    this.#state = state;
  }

  /** Open it before asking the source for what the change will contain. */
  static async open(node: StandbyNodeAccess): Promise<StandbyEditor> {
    await node.catchUp();
    const { standby } = node.machine.admin;
    if (standby === null) throw new Error('this cluster is not a standby');
    return new StandbyEditor(node, standby);
  }

  get state(): Omit<StandbyState, 'openedAt'> {
    return this.#state;
  }

  async change(change: Omit<StandbyChange, 'after'>): Promise<void> {
    const before = this.#state;
    const outcome = await this.#node.propose({ kind: 'standby', request: { ...change, after: before.version } });
    if (outcome !== 'applied') throw new Error("the standby's leader has changed");
    this.#state = Object.assign({ ...before }, change.set, { version: before.version + 1 });
  }
}
