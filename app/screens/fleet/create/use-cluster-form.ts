/** The form for a new cluster, and the request that it produces. */
import { useState } from 'react';
import type { ClusterRequest } from '../../../../electron/contract/clusters.ts';
import { folderProblem, nameProblem, portProblem } from '../../../actions/field-problems.ts';
import { settingsChangeOf, type TypedSettings } from '../../../actions/settings-fields.tsx';

const blank = {
  name: '',
  hostIds: [] as readonly string[],
  place: 'home' as 'home' | 'system',
  /** Data folder on hosts without their own entry in `folders`. Empty: the default. */
  folder: '',
  /** Data folders by host id. */
  folders: {} as Readonly<Record<string, string>>,
  peerPort: '',
  clientPort: '',
  settings: {} as TypedSettings,
  /** null: the cluster's own authority. */
  ca: null as string | null,
  clientCas: [] as readonly string[],
};
export type ClusterFields = typeof blank;

export interface ClusterForm {
  readonly fields: ClusterFields;
  readonly set: (part: Partial<ClusterFields>) => void;

  /** null: a field is missing or invalid. */
  readonly request: ClusterRequest | null;
}

/** `hostIds`: selected at first. */
export function useClusterForm(hostIds = blank.hostIds): ClusterForm {
  const [fields, setFields] = useState({ ...blank, hostIds });
  return {
    fields,
    set: (part) => setFields((before) => ({ ...before, ...part })),

    request: requestOf(fields),
  };
}

function requestOf(fields: ClusterFields): ClusterRequest | null {
  const { name, hostIds, place, folder, folders, peerPort, clientPort } = fields;
  const ofHost = (hostId: string) => folders[hostId] || folder;
  const problems = [
    nameProblem(name),
    portProblem(peerPort),
    portProblem(clientPort),
    ...hostIds.map((hostId) => folderProblem(ofHost(hostId))),
  ];
  if (name === '' || hostIds.length === 0 || problems.some((problem) => problem !== null)) return null;
  const settings = settingsChangeOf(fields.settings);
  if (settings === null) return null;
  const chosen = hostIds.filter((hostId) => ofHost(hostId) !== '');
  return {
    name,
    hostIds: [...hostIds],
    place,
    dataFolders: Object.fromEntries(chosen.map((hostId) => [hostId, ofHost(hostId)])),
    peerPort: peerPort === '' ? null : Number(peerPort),
    clientPort: clientPort === '' ? null : Number(clientPort),
    settings,
    ...(fields.ca !== null && { ca: fields.ca }),
    ...(fields.clientCas.length > 0 && { clientCas: [...fields.clientCas] }),
  };
}
