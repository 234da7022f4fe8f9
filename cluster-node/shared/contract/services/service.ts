/**
 * A cluster's definition has two halves. Its *service* is what clients and operators rely on, whichever side of a pair
 * serves. The source owns it, and a standby has a copy. Its *placement* depends on the hosts, so each cluster has its own.
 */
import type { ServicePart } from '../clients/service-summary.ts';
import type { ClusterSettings } from '../cluster/cluster-settings.ts';
import type { AlertSettings } from './alert-settings.ts';
import type { ClusterDefinition } from './definition.ts';
import type { DutySecrets, NodeDuties } from './duties.ts';

type Owner = 'service' | 'placement';
type OwnersOf<Fields> = Readonly<Record<keyof Fields, Owner>>;

export const settingOwners: OwnersOf<ClusterSettings> = {
  autoCompaction: 'service',
  quotaBytes: 'service',
  watchProgressMs: 'service',
  maxTxnOps: 'service',
  maxRequestBytes: 'service',
  maxConnections: 'service',
  clientCertificates: 'service',
  backupEveryMs: 'service',
  recordChanges: 'service',
  tlsSans: 'service',
  listenMetrics: 'placement',
  leaderSite: 'placement',
};

/** A duty's secrets have the same owner. `alertOwners` divides the alerts. */
const dutyOwners: OwnersOf<Omit<NodeDuties, 'revision'>> = {
  alerts: 'service',
  backups: 'service',
  proxy: 'placement',
  standby: 'placement',
};

const alertOwners: OwnersOf<AlertSettings> = {
  receivers: 'service',
  afterMs: 'service',
  consoleUrl: 'service',
  silences: 'placement',
};

const definitionOwners = {
  authorities: 'service',
  issuer: 'service',
  clientCas: 'service',
  settings: 'service',
  duties: 'service',
  revoked: 'fetched',
  clientLimits: 'fetched',
  place: 'placement',
  ports: 'placement',
  endpoints: 'placement',
  heartbeatMs: 'placement',
  electionTimeoutMs: 'placement',
} as const satisfies Record<keyof ClusterDefinition, Owner | 'fetched'>;

type CopiedField = {
  [Field in keyof ClusterDefinition]-?: (typeof definitionOwners)[Field] extends 'service' ? Field : never;
}[keyof ClusterDefinition];

function fieldsOf<Fields extends object>(owner: Owner, owners: OwnersOf<Fields>, fields: Partial<Fields> = {}) {
  const names = (Object.keys(owners) as (keyof Fields)[]).filter((name) => owners[name] === owner);
  const given = names.flatMap((name) => (fields[name] === undefined ? [] : [[name, fields[name]]]));
  return Object.fromEntries(given) as Partial<Fields>;
}

function secretsOf(secrets: DutySecrets, isWanted: (duty: keyof typeof dutyOwners) => boolean): DutySecrets {
  const entries = Object.entries(secrets).filter(([name]) => isWanted(name.split('/')[0] as keyof typeof dutyOwners));
  return Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** A standby's settings, with the service of its source. */
export function withServiceSettings(own: ClusterSettings | undefined, source: ClusterSettings | undefined) {
  return { ...fieldsOf('placement', settingOwners, own), ...fieldsOf('service', settingOwners, source) };
}

interface Duties {
  readonly duties: Omit<NodeDuties, 'revision'>;
  readonly secrets: DutySecrets;
}

/** A standby's duties, with the service of its source. */
export function withServiceDuties(own: Duties, source: Duties): Duties {
  const alerts = (own.duties.alerts ?? source.duties.alerts) && {
    receivers: [],
    silences: [],
    ...fieldsOf('placement', alertOwners, own.duties.alerts),
    ...fieldsOf('service', alertOwners, source.duties.alerts),
  };
  return {
    duties: {
      ...fieldsOf('placement', dutyOwners, own.duties),
      ...fieldsOf('service', dutyOwners, source.duties),
      ...(alerts && { alerts }),
    },
    secrets: {
      ...secretsOf(own.secrets, (duty) => dutyOwners[duty] !== 'service'),
      ...secretsOf(source.secrets, (duty) => dutyOwners[duty] === 'service'),
    },
  };
}

/** Each part as text. Two clusters have the same service if these are equal. The texts contain secrets. */
export function servicePartsOf(
  { authorities, issuer, clientCas, settings, duties }: Pick<ClusterDefinition, CopiedField>,
  secrets: DutySecrets,
): Record<ServicePart, string> {
  const secretsFor = (wanted: keyof typeof dutyOwners) => secretsOf(secrets, (duty) => duty === wanted);
  const alerts = { receivers: [], ...fieldsOf('service', alertOwners, duties?.alerts) };
  return {
    // Clients verify the nodes with the root, whichever intermediate signs.
    authorities: JSON.stringify([authorities.toSorted(), issuer?.at(-1)]),
    clientCas: JSON.stringify(clientCas.toSorted()),
    settings: JSON.stringify(fieldsOf('service', settingOwners, settings)),
    alerts: JSON.stringify([alerts, secretsFor('alerts')]),
    backups: JSON.stringify([duties?.backups ?? {}, secretsFor('backups')]),
  };
}
