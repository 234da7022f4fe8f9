/** In order: a pair's stage never goes back. */
export const pairStages = [
  'following',
  /** The standby is the successor: it serves the clients, and keeps the source frozen. */
  'promoted',
  /** The successor no longer contacts the source, which stays frozen. */
  'detached',
  /** The successor was destroyed, and the source stays frozen. */
  'orphaned',
  /** The two sides no longer concern each other. The pair is kept so that an older copy cannot bring it back. */
  'ended',
] as const;
