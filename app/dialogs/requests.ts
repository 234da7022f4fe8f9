/** Which dialog is open: the preview of a change, an operation, or a dialog of a screen. */
import type { ChangeRequest } from '../../electron/contract/change-kinds.ts';
import type { MembershipChange } from '../../electron/contract/changes/members.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import {
  type ClusterDialogKind,
  type NavDestination,
  type FleetDialogKind,
  linkToNavDestination,
  opensDialog,
} from '../route/destinations.ts';
import { parseRoute } from '../route/route.ts';
import { goToRoute } from '../route/router.ts';
import { createStore, useStore } from '../state/store.ts';
import type { DialogButton } from '../ui/dialog.tsx';

export type DialogRequest =
  /** `opening` distinguishes repeated requests of the same change. */
  | {
      readonly kind: 'change';
      readonly change: ChangeRequest;
      readonly verb: string | undefined;
      readonly opening: number;
    }
  | {
      readonly kind: 'clientLimit';
      readonly clusterId: string;
      readonly client: string;
      readonly rate: number | undefined;
      readonly opening: number;
    }
  | { readonly kind: 'operation'; readonly operationId: string }
  | { readonly kind: ClusterDialogKind | 'recover'; readonly clusterId: string }
  /** `nodeId` and `hostIds` are selected at first. */
  | {
      readonly kind: 'members';
      readonly clusterId: string;
      readonly change: MembershipChange['kind'];
      readonly nodeId: string;
    }
  /** `pair`: the names of the clusters that are selected at first as standby and source. */
  | { readonly kind: FleetDialogKind; readonly hostIds?: string[] | undefined; readonly pair?: ProposedPair };

export interface ProposedPair {
  readonly standby: string;
  readonly source: string | undefined;
}

const opened = createStore<DialogRequest | null>(null);

export const openDialog: (request: DialogRequest) => void = opened.set;

/** The open dialog, and a function that closes it unless another one has replaced it. */
export function useCurrentDialog(): [DialogRequest | null, () => void] {
  const request = useStore(opened);
  const close = () => {
    if (opened.get() === request) opened.set(null);
  };
  return [request, close];
}

/**
 * Opens the preview of any change that needs no form. The request is copied, so what runs is exactly what was shown.
 * `verb`: the button's label. An action's preview has its own.
 */
export function openChangeDialog(change: ChangeRequest, verb?: string): void {
  openings += 1;
  openDialog({ kind: 'change', change: structuredClone(change), verb, opening: openings });
}

let openings = 0;

/** Opens the form of a limit. Without `rate`, the form proposes one from the client's traffic. */
export function openClientLimitDialog(clusterId: string, client: string, rate?: number): void {
  openings += 1;
  openDialog({ kind: 'clientLimit', clusterId, client, rate, opening: openings });
}

export function openStandbyDialog(pair: ProposedPair): void {
  goToRoute({ screen: 'fleet' });
  openDialog({ kind: 'standby', pair });
}

export interface ClusterDialogProps {
  readonly cluster: ClusterView;
  readonly onClose: () => void;
}

export function openClusterDialog(kind: ClusterDialogKind | 'recover', clusterId: string): void {
  openDialog({ kind, clusterId });
}

/** Opens a job's page and its dialog. If the job's cluster is already on the screen, the dialog opens over the current tab. */
export function goToNavDestination(destination: NavDestination, clusterId: string, nodeId = ''): void {
  const { tab, dialog } = destination;
  if (dialog === 'limit') return openClientLimitDialog(clusterId, '');
  if (dialog === 'recover') return openClusterDialog(dialog, clusterId);
  if (tab === undefined) {
    goToRoute({ screen: 'fleet' });
    return openDialog({ kind: dialog });
  }
  const { query, change } = destination;
  if (query) return location.assign(linkToNavDestination(destination, clusterId));
  if (!opensDialog(destination) || shownSubject() !== clusterId) goToRoute({ screen: 'cluster', clusterId, tab });
  if (change) openDialog({ kind: 'members', clusterId, change, nodeId });
  else if (dialog) openClusterDialog(dialog, clusterId);
}

function shownSubject(): string {
  const route = parseRoute(location.hash);
  return route.screen === 'cluster' ? route.clusterId : route.screen;
}

/** Closes the dialog of a screen that was left. It would otherwise open again, empty, at the next visit. */
export function closeStaleDialog(): void {
  const request = opened.get();
  if (request === null || ['change', 'operation', 'recover'].includes(request.kind)) return;
  if (shownSubject() !== ('clusterId' in request ? request.clusterId : 'fleet')) opened.set(null);
}

export function openClusterButton(clusterId: string, onClose: () => void): DialogButton {
  const onClick = () => {
    goToRoute({ screen: 'cluster', clusterId, tab: 'overview' });
    onClose();
  };
  return { label: 'Open the cluster', variant: 'primary', onClick };
}
