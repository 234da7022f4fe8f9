/** What a console would ask of its own computer, answered without real time, and without repeating costly work. */
import type { ClientHttp2Session } from 'node:http2';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { replayArchive } from '../../../cluster-node/programs/inspect/replay/replay.ts';
import { buildSalvagedSnapshot } from '../../../electron/engine/changes/generations/data-folders/salvage.ts';
import { runReplay } from '../../../electron/engine/changes/generations/restore/point-in-time/replay-process.ts';
import { localUserAtHost } from '../../../electron/engine/state/computer/own-user.ts';
import { loadX509 } from '../../../electron/engine/state/certificates/certificates.ts';
import { findIssuer, whyCannotSign } from '../../../electron/engine/state/certificates/issuer.ts';
import { SourceConnection } from '../../../cluster-node/services/standby/source-connection.ts';
import { openEtcdSession } from '../../../electron/engine/hosts/etcd/open-session.ts';
import { SimulatedSourceConnection } from './node/source-connection.ts';
import * as salvage from './node/salvage.ts';
import { reuseCertificates } from './reuse/certificates.ts';
import { reuseDatabases } from './reuse/database.ts';
import { stayInside } from './stay-inside.ts';
import { swap } from './virtual/swap.ts';
import { inWorld } from './virtual/virtual-time.ts';

/** They last as long as the thread. */
export async function installStandIns(): Promise<void> {
  // Virtual time would run on while a module is loaded, or a program runs.
  const x509 = await loadX509();
  swap(loadX509, () => async () => x509);
  swap(buildSalvagedSnapshot, () => (_parts, order) => salvage.build(order));
  swap(
    runReplay,
    () =>
      (_resources, job, { onSlot }) =>
        replayArchive(job, onSlot),
  );
  // Both try a handshake, and TLS knows only the real clock.
  swap(findIssuer, () => async (chain, { key }) => ({ chain: [...chain], key }));
  swap(whyCannotSign, (real) => (issuer, at) => real(issuer, { ...at, hosts: [] }));
  // Only the check of a source asks for a bare session, and only etcd's standby needs the certificate that it shows.
  swap(openEtcdSession, () => async () => ({ session: { destroy() {} } as ClientHttp2Session, route: 'tunnel' }));
  SourceConnection.open = SimulatedSourceConnection.open;
  // A console reconnects when its addresses change.
  os.networkInterfaces = () => ({});
  // An unhandled rejection fails the seed.
  stayInside((attempt) => inWorld(() => void Promise.reject(attempt)));
  swap(localUserAtHost, () => () => 'operator@console');
  reuseCertificates();
  reuseDatabases();
  syncBuiltinESMExports();
}
