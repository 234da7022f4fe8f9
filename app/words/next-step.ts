import type { Failure } from '../../electron/contract/model.ts';

/** Kinds of failures whose advice names a place in this window, instead of the engine's command. */
const inThisWindow: Readonly<Record<string, string>> = {
  backupFailed:
    'Check that a majority of the nodes works and that this computer reaches their client ports. Then try again. If the other nodes are gone for good, save what one of them knows: synod cluster backup with --as-known-by.',
  behind: 'Take over the current record on the cluster\'s tab "Changes". Then try again.',
  hostInUse:
    "Remove or replace the node first. If it is the cluster's only node, destroy the cluster. Then remove the host.",
  hostsLeft:
    'Bring back hosts that do not answer, and start stopped nodes. Then apply the rest of the plan on the cluster\'s tab "Changes". If writes stop before that, apply it at once.',
  keyFileUnreadable:
    "Check the path and whether you may read the file. If it works with ssh, change the host's connection to this computer's ssh.",
  labUnreadable: 'Remove the trial cluster, which does not need that file. Then start it again.',
  noAuthorityKey:
    'On the console that has the key, export it: the cluster\'s tab "Changes", "Export keys". Then import the file here, in the menu of the fleet.',
  notCleaned:
    'Fix the cause, then remove the node again, which deletes its files. If the host is gone for good, remove the host from the fleet.',
  otherAuthority:
    'Find out which one is right. If the authority was replaced, take the cluster over from its hosts again, with the new fingerprint.',
  pendingChanges: 'Apply the plan on the cluster\'s tab "Changes". Then try again.',
  recordNotOurs:
    'If another console replaced the certificate authority, take the cluster over from its hosts with the new fingerprint. Otherwise find out who changed the record.',
  rotationUnderWay: 'Finish replacing the certificates on the other console. Then take the cluster over.',
  wasRemoved: 'Remove the node, which deletes its files. Then add a new one.',
};

/** Synod's user and folders on a host are also called "synod", so the command's first word must follow. */
const COMMAND = 'synod (?:cluster|drill|fault|history|host|lab|node) ';
/** The two ways in which the engine adds a command to a sentence that is whole without it. */
const COMMAND_BESIDE = new RegExp(String.raw` \(${COMMAND}[^()]*\)`, 'g');
const COMMAND_AT_END = new RegExp(String.raw`: ${COMMAND}.*?(\.(?= )|\.?$)`, 'gm');

/** A text of the engine for this window, which has buttons instead of commands. */
export function withoutCommands(text: string): string {
  return text.replace(COMMAND_BESIDE, '').replace(COMMAND_AT_END, '.');
}

/** What the operator can do about a failure in this window. */
export function nextStepOf({ kind, nextStep }: Pick<Failure, 'kind' | 'nextStep'>): string {
  return inThisWindow[kind] ?? withoutCommands(nextStep);
}
