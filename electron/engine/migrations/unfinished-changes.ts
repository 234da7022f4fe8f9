/** Converts the stored progress of the changes that have begun and not succeeded. */

/** The kinds of documents that hold it. Up to 0.4.0, actions and reboots had kinds of their own. */
export const UNFINISHED_CHANGE_KINDS = ['unfinishedChange', 'actionProgress', 'reboot'];

/** Up to 0.7.0, a step's key was a JSON list that began with its title. Only these steps were ever skipped by their key. */
const STEP_IDS_BY_TITLE: Readonly<Record<string, string>> = {
  'Plan for the hosts': 'planHosts',
  'Check the hosts': 'checkHosts',
  'Refuse pending changes': 'refusePendingChanges',
  'Restart the nodes one by one': 'restartNodes',
  'Report the hosts that did not respond': 'reportSkippedHosts',
  'Install the new node': 'installNewNode',
  'Delete the old node': 'deleteOldNode',
};

/** Such a document has one change instead of a list, and lacks some fields. The caller validates the result. */
export function migrateUnfinishedChanges(doc: unknown): unknown[] {
  return [doc].flat().map((stored) => {
    const change = { title: '', skipsDone: true, done: [], ...(stored as { done?: unknown }) };
    return { ...change, done: Array.isArray(change.done) ? change.done.map(stepIdOf) : change.done };
  });
}

function stepIdOf(key: unknown): unknown {
  const isKeyOf = (title: string) => String(key).startsWith(`[${JSON.stringify(title)},`);
  return Object.entries(STEP_IDS_BY_TITLE).find(([title]) => isKeyOf(title))?.[1] ?? key;
}
