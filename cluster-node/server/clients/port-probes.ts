/** Probes the peers' client ports, and saves which ports this node has reached. */
import net from 'node:net';
import { join } from 'node:path';
import tls from 'node:tls';
import * as z from 'zod';
import { Prober, type ProberDeps, type ProbeTarget } from '../../shared/contract/clients/prober.ts';
import { PROBE_SERVER_NAME, probeTimeoutMs } from '../../shared/contract/clients/probes.ts';
import { PROBE_TLS_CURVE, probeOverSocket } from '../../shared/formats/probe-call.ts';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';
import { REACHED_CLIENT_PORTS_FILE } from '../../storage/notes.ts';
import { names } from '../net/names.ts';
import type { LoadedNodeConfig } from '../startup/load-config.ts';

export type PortProbeConfig = Pick<LoadedNodeConfig, 'config' | 'dataDir' | 'peerTls' | 'clientTls'>;

export function createProber(loaded: PortProbeConfig, onChange: NonNullable<ProberDeps['onChange']>): Prober {
  const file = new StateFile(join(loaded.dataDir, REACHED_CLIENT_PORTS_FILE), jsonCodec(z.array(z.string())));
  const connect = probeConnector(loaded, 'h2');
  const options = { isTls: loaded.clientTls !== null, timeoutMs: probeTimeoutMs(loaded.config.electionTimeoutMs) };
  return new Prober({
    call: (target) => probeOverSocket(connect(target), options),
    nowMs: () => performance.now(),
    watched: file.readSync() ?? [],
    onWatched: (watched) => void file.write([...watched]),
    onChange,
  });
}

/** The node presents its peer certificate, which is signed by the clients' CA and names no user. */
export function probeConnector(
  { peerTls, clientTls }: PortProbeConfig,
  protocol: string,
): (target: Pick<ProbeTarget, 'address' | 'clientPort'>) => net.Socket {
  if (clientTls === null)
    return ({ address, clientPort }) => net.connect({ host: address, port: clientPort, lookup: names.lookup }).unref();
  // Parsing the certificates costs as much as the handshake.
  let secureContext: tls.SecureContext | null = null;
  for (const texts of [peerTls, clientTls]) texts.onChange?.(() => (secureContext = null));
  return ({ address, clientPort }) => {
    secureContext ??= tls.createSecureContext({
      ca: [clientTls.ca, ...(clientTls.trust?.roots ?? [])],
      cert: peerTls.cert,
      key: peerTls.key,
      ecdhCurve: PROBE_TLS_CURVE,
    });
    return tls
      .connect({
        host: address,
        port: clientPort,
        lookup: names.lookup,
        secureContext,
        ALPNProtocols: [protocol],
        servername: PROBE_SERVER_NAME,
        checkServerIdentity: (_, certificate) => tls.checkServerIdentity(address, certificate),
      })
      .unref();
  };
}
