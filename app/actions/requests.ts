/** Which dialog is open: the preview of an action, an operation, or a dialog of a screen. */
import { useEffect } from 'react';
import type { Action } from '../../electron/contract/actions.ts';
import type { MembersChange } from '../../electron/contract/members.ts';
import type { ClusterView } from '../../electron/contract/model.ts';
import { parseRoute } from '../route/route.ts';
import { goTo } from '../route/router.ts';
import { createStore, useStore } from '../state/store.ts';
import type { DialogButton } from '../ui/dialog.tsx';

/** An action to preview. `opening` distinguishes repeated requests of the same action. */
export interface RequestedAction {
  readonly action: Action;
  readonly opening: number;
}

export const requestedAction = createStore<RequestedAction | null>(null);
/** A change of members whose dialog is open. `nodeId` is selected at first. */
export const requestedMembers = createStore<{ clusterId: string; kind: MembersChange['kind']; nodeId: string } | null>(
  null,
);
export const openedOperation = createStore<string | null>(null);

/** Opens the preview of an action. The action is copied, so what runs is exactly what was shown. */
export function ask(action: Action): void {
  openings += 1;
  requestedAction.set({ action: structuredClone(action), opening: openings });
}

let openings = 0;

/** Opens the form of a limit with these values. */
export function askLimit(clusterId: string, client: string, rate = 100): void {
  ask({ kind: 'clientLimit', clusterId, client, rate, durationMs: 3_600_000 });
}

/**
 * A dialog that belongs to a screen. The screen or the command palette opens it. `clusterId` null: it concerns the
 * fleet.
 */
export interface ScreenDialog {
  readonly name: string;
  readonly clusterId: string | null;
}

const openedDialog = createStore<ScreenDialog | null>(null);

export const openDialog = openedDialog.set;

/** The dialogs that every tab of a cluster can show. */
export const clusterDialogs = [
  'restart',
  'timeouts',
  'settings',
  'backupSchedule',
  'recordChanges',
  'apply',
  'file',
  'rotate',
  'exportKeys',
  'backup',
  'verifyBackup',
  'restoreInPlace',
] as const;
export type ClusterDialog = (typeof clusterDialogs)[number];

export interface ClusterDialogProps {
  readonly cluster: ClusterView;
  readonly onClose: () => void;
}

export function openClusterDialog(name: ClusterDialog, clusterId: string): void {
  openDialog({ name, clusterId });
}

/**
 * The open dialog of a screen, and a function that opens another one (null: none). `names` must be the same on each
 * render.
 */
export function useScreenDialog<T extends string>(
  names: readonly T[],
  clusterId: string | null = null,
): [T | null, (name: T | null) => void] {
  const opened = useStore(openedDialog);
  useEffect(() => closeIfLeft, []);
  const name = names.find((each) => each === opened?.name && opened.clusterId === clusterId) ?? null;
  return [name, (next) => openDialog(next === null ? null : { name: next, clusterId })];
}

/** Otherwise the dialog would open again, empty, at the next visit of its screen. */
function closeIfLeft(): void {
  const route = parseRoute(location.hash);
  const shown = route.screen === 'cluster' ? route.clusterId : route.screen === 'fleet' ? null : undefined;
  if (openedDialog.get()?.clusterId !== shown) openDialog(null);
}

export function openClusterButton(clusterId: string, onClose: () => void): DialogButton {
  const onClick = () => {
    goTo({ screen: 'cluster', clusterId, tab: 'overview' });
    onClose();
  };
  return { label: 'Open the cluster', look: 'primary', onClick };
}
