/** The form for a change of members, and the request that it produces. */
import { useState } from 'react';
import type { MembersChange } from '../../../electron/contract/members.ts';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { folderProblem, portProblem } from '../field-problems.ts';

export type MembersKind = MembersChange['kind'];

const blank = { nodeId: '', hostId: '', folder: '', peerPort: '', clientPort: '', isStandardFolder: false };
export type MembersFields = typeof blank;

export interface MembersForm {
  readonly kind: MembersKind;
  readonly fields: MembersFields;
  readonly set: (part: Partial<MembersFields>) => void;
  /** null: a field is missing or invalid. */
  readonly change: MembersChange | null;
}

export function useMembersForm(kind: MembersKind, { clusterId, nodes }: ClusterView, nodeId: string): MembersForm {
  const joining = bringsNode(kind) ? nodes.find(({ standing }) => standing !== 'voter') : undefined;
  const [fields, setFields] = useState({
    ...blank,
    nodeId,
    hostId: joining?.hostId ?? '',
    folder: joining?.dataFolder ?? '',
  });
  return {
    kind,
    fields,
    set: (part) => setFields((before) => ({ ...before, ...part })),
    change: changeOf(kind, clusterId, fields),
  };
}

/** Whether the change concerns an existing node. */
export function isAboutNode(kind: MembersKind): boolean {
  return kind !== 'add';
}

/** Whether the change puts a new node on a host. */
export function bringsNode(kind: MembersKind): boolean {
  return kind === 'add' || kind === 'replace';
}

function changeOf(kind: MembersKind, clusterId: string, fields: MembersFields): MembersChange | null {
  const { nodeId, hostId, folder, peerPort, clientPort } = fields;
  const problems = [folderProblem(folder), portProblem(peerPort), portProblem(clientPort)];
  if (problems.some((problem) => problem !== null)) return null;
  if ((isAboutNode(kind) && nodeId === '') || (bringsNode(kind) && hostId === '')) return null;
  const dataFolder = folder === '' ? null : folder;
  const newNode = { hostId, dataFolder, peerPort: portOf(peerPort), clientPort: portOf(clientPort) };
  switch (kind) {
    case 'add':
      return { kind, clusterId, ...newNode };
    case 'remove':
      return { kind, clusterId, nodeId };
    case 'replace':
      return { kind, clusterId, nodeId, ...newNode, keepsDisk: !fields.isStandardFolder };
    case 'move':
      return { kind, clusterId, nodeId, dataFolder };
  }
}

function portOf(port: string): number | null {
  return port === '' ? null : Number(port);
}
