/** Where keys are read from, and at which revision. */
export interface KeyReadOptions {
  /**
   * null: the whole cluster, with all acknowledged writes. Else a node id: only that node's state, which may be old.
   */
  readonly asKnownBy: string | null;
  /** null: the latest. */
  readonly revision: number | null;
}

export const latestReadOptions: KeyReadOptions = { asKnownBy: null, revision: null };

/** Keys can be changed only if they were read from the whole cluster at the latest revision. */
export function isLatestRead({ asKnownBy, revision }: KeyReadOptions): boolean {
  return asKnownBy === null && revision === null;
}
