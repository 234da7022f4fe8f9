/** Checks a new login whose home folder differs from the folder in which the host's nodes were installed. Pure. */
import { HOME_INSTALL_FOLDER } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredHost } from '../../../state/store/records.ts';
import { shellQuoteIfNeeded } from '../../install/plan/obstacles.ts';

export interface HomeFolderChange {
  readonly was: string;
  readonly is: string;
  /** All of the host's nodes are installed in the new home folder. */
  readonly hasNodes: boolean;
  /** The present login still works, and finds a node in the old home folder. */
  readonly isOldInUse: boolean;
  /** The host has another machine id. */
  readonly isReinstalled: boolean;
}

interface Logins {
  readonly before: StoredHost;
  readonly wanted: StoredHost;
}

/** Does not refuse a reinstalled host: it may have lost its nodes for good, and replacing them needs a working login. */
export function homeFolderChangeRefusals(home: HomeFolderChange, { before, wanted }: Logins): Advice[] {
  const differs = `The nodes on ${before.name} are installed in ${home.was}, but the home directory of ${wanted.user} is ${home.is}.`;
  if (home.isOldInUse) return [`${differs} Log in as ${before.user}, or as another user with the same home directory.`];
  if (home.hasNodes || home.isReinstalled) return [];
  return [
    `${differs} Stop the nodes' processes, if there are any, and ${describeMove(home, wanted)}. Then run this again.`,
  ];
}

export function homeFolderChangeWarnings(
  home: HomeFolderChange,
  wanted: StoredHost,
  clusters: readonly StoredCluster[],
): Advice[] {
  if (home.hasNodes) return [];
  return [
    advice(
      `${wanted.name} was reinstalled, and ${home.is} does not have its nodes. If ${home.was} was kept, ${describeMove(home, wanted)}. Then apply the plan.`,
      ...clusters.map(({ name }) => ({ kind: 'applyPlan', cluster: name }) as const),
    ),
  ];
}

function describeMove({ was, is }: HomeFolderChange, { user }: StoredHost): string {
  const [from, to] = [was, is].map((home) => shellQuoteIfNeeded(`${home}/${HOME_INSTALL_FOLDER}`));
  return `run \`mv -T ${from} ${to} && chown -R ${shellQuoteIfNeeded(`${user}:`)} ${to}\` as root on the host`;
}
