/** The `alerts` section of a cluster file: plans the step that applies it, and exports it from a cluster. */
import type * as z from 'zod';
import {
  type AlertReceiver,
  receiverSecretNameOf,
  receiverTokenNameOf,
} from '../../../../cluster-node/shared/contract/services/alert-settings.ts';
import { DEFAULT_ALERT_AFTER_MS } from '../../../../cluster-node/shared/contract/services/alerts.ts';
import type { DutiesFile } from '../../../../cluster-node/shared/contract/services/duties.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { alertReceiverKinds } from '../../../contract/model/alert-view.ts';
import {
  type AlertChange,
  parseMailServer,
  mailServerText,
  type NewAlertReceiver,
  newAlertReceiverSchema,
} from '../../../contract/changes/alerts.ts';
import {
  type clusterFileAlertsSchema,
  REDACTED_URL_PATH,
  type ClusterFileReceiver,
} from '../../../contract/changes/cluster-file-alerts.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { alertSettingsChange, splitReceiverSecrets } from '../clusters/alerts/changes.ts';
import { storedDuties } from '../install/cluster/duties.ts';
import { canonicalJson } from '../install/plan/canonical-json.ts';
import type { ReferencedFiles } from './named-files.ts';
import {
  beginSubChange,
  clusterIdOf,
  type ClusterFilePlanContext,
  type ClusterFileApplyContext,
  type ClusterFilePlanStep,
} from './parts.ts';
import type { YamlPath, ParsedClusterFile } from './read-file.ts';

export interface ClusterFileSectionInput {
  readonly read: ParsedClusterFile;
  readonly files: ReferencedFiles;
  readonly cluster: StoredCluster | null;
}

/** A file without the section leaves the alerts as they are. Throws FailureError `badClusterFile`. */
export async function planAlertSteps(
  deps: ClusterFilePlanContext,
  given: ClusterFileSectionInput,
): Promise<ClusterFilePlanStep[]> {
  const { file, refuse } = given.read;
  if (file.alerts === undefined) return [];
  const now = given.cluster && (await storedDuties(deps, given.cluster.clusterId));
  const { receivers: present = [], afterMs = DEFAULT_ALERT_AFTER_MS, consoleUrl } = now?.duties.alerts ?? {};
  // Accidentally deleted lines must not disable alerts.
  if (file.alerts.receivers === undefined && present.length > 0)
    refuse(
      ['alerts'],
      `${file.name} has receivers, but "receivers" is missing. To remove them, write "receivers: []".`,
    );
  const wanted: NewAlertReceiver[] = [];
  for (const [at, entry] of (file.alerts.receivers ?? []).entries()) {
    const one = await receiverIn({ ...given, now, entry, at });
    if (wanted.some(({ name }) => name === one.name))
      refuse(['alerts', 'receivers', at], `two receivers are named ${one.name}.`);
    wanted.push(one);
  }
  const isSame = (receiver: AlertReceiver, one: NewAlertReceiver) => {
    const other = splitReceiverSecrets(one);
    return (
      canonicalJson(receiver) === canonicalJson(other.receiver) &&
      Object.entries(other.secrets).every(([name, secret]) => now?.secrets[name] === secret)
    );
  };
  const removed = present.filter((receiver) => !wanted.some((one) => isSame(receiver, one))).map(({ name }) => name);
  const added = wanted.filter((one) => !present.some((receiver) => isSame(receiver, one)));
  const { after = DEFAULT_ALERT_AFTER_MS, 'console-url': url } = file.alerts;
  const isConfigured = after !== afterMs || url !== consoleUrl;
  const changes: AlertChange[] = [
    ...removed.map((name) => ({ kind: 'remove', name }) as const),
    ...added.map((receiver) => ({ kind: 'add', receiver }) as const),
    ...(isConfigured ? [{ kind: 'configure', afterMs: after, consoleUrl: url ?? null } as const] : []),
  ];
  if (changes.length === 0) return [];
  const said = [
    ...removed.flatMap((name) => (added.some((one) => one.name === name) ? [] : `remove ${name}`)),
    ...added.map(({ name = '' }) => `${removed.includes(name) ? 'change' : 'add'} ${name}`),
    ...(isConfigured ? ['change the settings'] : []),
  ];
  const begin = (work: ClusterFileApplyContext) =>
    beginSubChange(work, alertSettingsChange, { order: { clusterId: clusterIdOf(work, file.name), changes } });
  return [{ title: `Alerts: ${formatList(said)}`, isDuty: true, changesService: true, begin }];
}

/** Identifies a receiver's server and login. A stored secret is reused only for the same destination. */
function destinationOf(entry: ClusterFileReceiver): string {
  const { smtp = '', user, alertmanager, webhook, heartbeat } = entry;
  const server = parseMailServer(smtp);
  if (server !== null) return `${mailServerText(server).toLowerCase()} as ${user}`;
  return URL.parse(alertmanager ?? webhook ?? heartbeat ?? '')?.origin ?? 'this server';
}

async function receiverIn({
  read,
  files,
  now,
  entry,
  at,
}: ClusterFileSectionInput & {
  now: DutiesFile | null;
  entry: ClusterFileReceiver;
  at: number;
}): Promise<NewAlertReceiver> {
  const path = ['alerts', 'receivers', at];
  const refuse = (message: string, ...field: string[]) => read.refuse([...path, ...field], message);
  const kind = alertReceiverKinds.find((one) => entry[one] !== undefined) ?? 'mail';
  const { name = kind, mail: to, smtp, from, user, format, header } = entry;
  const destination = destinationOf(entry);
  const before = now?.duties.alerts?.receivers.find((one) => one.name === name && one.kind === kind);
  const kept = before && destinationOf(entryOf(before, now)) === destination ? now?.secrets : undefined;
  const inFile = await files.secret([...path, 'secret-file'], entry['secret-file'], destination);
  const secret = () =>
    inFile ??
    kept?.[receiverSecretNameOf({ name })] ??
    refuse(
      `the cluster does not have the ${kind === 'mail' ? 'password' : 'full URL'} of ${name} for ${destination}: specify "secret-file".`,
    );
  const written = kind === 'mail' ? '' : (entry[kind] ?? '');
  const url = written.endsWith(REDACTED_URL_PATH) ? secret().trim() : written;
  if (inFile !== undefined && (kind === 'mail' ? user === undefined : url === written))
    refuse(`"secret-file" needs a "user", or a URL that ends in "${REDACTED_URL_PATH}".`, 'secret-file');
  if (URL.parse(url)?.origin !== URL.parse(written)?.origin)
    refuse(`the secret URL of ${name} is for another host: specify "secret-file" with the full URL.`, kind);
  const token = await tokenIn(
    { read, files, entry, path },
    kept?.[receiverSecretNameOf({ name })] === url ? kept[receiverTokenNameOf({ name })] : undefined,
  );
  const own =
    kind === 'mail'
      ? { to, smtp, from, user, password: user === undefined ? undefined : secret() }
      : { url, format, header, token };
  const ca = await files.certificates([...path, 'ca'], entry.ca);
  const parsed = newAlertReceiverSchema.safeParse({ kind, name, ca, ...own });
  if (!parsed.success) return refuse(`${name}: ${parsed.error.issues[0]?.message}.`);
  try {
    splitReceiverSecrets(parsed.data);
  } catch {
    refuse('"ca" is not a certificate in PEM format.', 'ca');
  }
  return parsed.data;
}

/** `kept`: the cluster's stored token for exactly this URL. Another path on the same host may belong to somebody else. */
async function tokenIn(
  {
    read,
    files,
    entry,
    path,
  }: Pick<ClusterFileSectionInput, 'read' | 'files'> & { entry: ClusterFileReceiver; path: YamlPath },
  kept: string | undefined,
): Promise<string | undefined> {
  if (!entry.bearer && entry.header === undefined) return undefined;
  const inFile = await files.secret([...path, 'token-file'], entry['token-file'], destinationOf(entry));
  return inFile ?? kept ?? read.refuse(path, 'the cluster has no token for this URL: specify "token-file".');
}

/** The field `alerts`, if the cluster has receivers. */
export async function clusterFileAlertsOf(
  deps: ClusterFilePlanContext,
  clusterId: string,
): Promise<{ alerts?: z.input<typeof clusterFileAlertsSchema> }> {
  const now = await storedDuties(deps, clusterId);
  const { receivers = [], afterMs = DEFAULT_ALERT_AFTER_MS, consoleUrl } = now?.duties.alerts ?? {};
  if (receivers.length === 0) return {};
  const entries = receivers.map((receiver) => entryOf(receiver, now));
  return { alerts: { after: `${afterMs / 1000}s`, 'console-url': consoleUrl, receivers: entries } };
}

function entryOf(receiver: AlertReceiver, now: DutiesFile | null): ClusterFileReceiver {
  const { name, ca } = receiver;
  if (receiver.kind === 'mail')
    return { name, mail: receiver.to, smtp: mailServerText(receiver), from: receiver.from, user: receiver.user, ca };
  const url = now?.secrets[receiverSecretNameOf(receiver)];
  const isBare = url === receiver.origin || url === `${receiver.origin}/`;
  const { format, bearer, header } = receiver;
  return { name, [receiver.kind]: isBare ? url : `${receiver.origin}${REDACTED_URL_PATH}`, format, bearer, header, ca };
}
