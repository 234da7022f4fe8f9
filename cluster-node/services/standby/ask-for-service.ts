/** Asks each node of a Synod source for the summary of its service, and for its revocations. */
import { setTimeout as sleep } from 'node:timers/promises';
import { outboundErrorOf } from '../../server/net/outbound-error.ts';
import { inspectionCalls, inspectionMethodPath } from '../../shared/contract/clients/inspection.ts';
import type { RevokedCertificate } from '../../shared/contract/cluster/trust.ts';
import type { DutySecrets } from '../../shared/contract/services/duties.ts';
import { STANDBY_KEY_SECRET_NAME, type StandbySource } from '../../shared/contract/services/standby.ts';
import type { ServiceAnswer, ServiceMonitorDeps } from './service-monitor.ts';
import { SourceConnection } from './source-connection.ts';

const ANSWER_MS = 3000;
/** A linearizable read, so that only members of the source's quorum answer. */
const REQUEST = { serializable: false, withUsers: false, withService: true };

interface AskerDeps {
  /** The connections stay open until it aborts. */
  readonly signal: AbortSignal;
  /** A summary leaves revocations out, so a node must take them itself: its leader may be unable to follow. */
  readonly revoke: (certificates: readonly RevokedCertificate[]) => void;
}

export function createServiceAsker(
  { ca, cert, clusterId }: StandbySource,
  secrets: DutySecrets,
  { signal, revoke }: AskerDeps,
): ServiceMonitorDeps['ask'] {
  const tls = { ca, cert, key: secrets[STANDBY_KEY_SECRET_NAME] };
  const connections = new Map<string, Promise<SourceConnection>>();
  const ask = async (endpoint: string, request: Buffer): Promise<ServiceAnswer> => {
    const known = connections.get(endpoint);
    const isOpen = await known?.then((connection) => connection.isOpen).catch(() => false);
    const opening = (isOpen && known) || SourceConnection.open(endpoint, tls, signal);
    connections.set(endpoint, opening);
    try {
      const answer = await (await opening).unary(inspectionMethodPath('ForStandby'), request);
      const { service, revoked } = inspectionCalls.ForStandby.answer.parse(JSON.parse(Buffer.from(answer).toString()));
      // Both sides of a pair have the same CA, so a certificate does not tell which of them answers.
      if (service === undefined || service.clusterId !== clusterId) return null;
      revoke(revoked);
      return service;
    } catch (error) {
      if (connections.get(endpoint) === opening) connections.delete(endpoint);
      opening.then((connection) => connection.close()).catch(() => undefined);
      const { cause } = error as Error;
      return cause instanceof Error && outboundErrorOf(cause).kind === 'untrusted' ? 'untrusted' : null;
    }
  };
  return (endpoints, asker) => {
    const request = Buffer.from(JSON.stringify({ ...REQUEST, asker }));
    return Promise.all(
      endpoints.map((one) => Promise.race([ask(one, request), sleep(ANSWER_MS, null, { ref: false })])),
    );
  };
}
