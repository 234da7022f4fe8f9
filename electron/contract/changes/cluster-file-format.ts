/**
 * The entries of a cluster file (docs/operating/cluster-file.md). They have the names of the command line's options.
 * One schema checks the file, guides its reader, and gives the JSON schema for editors.
 */
import * as z from 'zod';
import { caBundleSchema } from '../../../cluster-node/shared/contract/cluster/authorities.ts';
import {
  folderDestinationSchema,
  type BackupRetention,
  ageRecipientsSchema,
  s3DestinationSchema,
  S3_ENCRYPTION_ALGORITHMS,
} from '../../../cluster-node/shared/contract/services/backups.ts';
import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  DEFAULT_HEARTBEAT_MS,
  paxosTimingBounds,
} from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { addressInputSchema } from '../basics/address.ts';
import { MAX_CLIENT_CAS } from './cas.ts';
import { clusterFileAlertsSchema } from './cluster-file-alerts.ts';
import { parseSshFingerprint } from '../basics/fingerprint.ts';
import { hostNetworkInputSchema, type HostNetworkField, hostNetworkFieldTexts } from '../model/host-network.ts';
import { parseLabelList } from '../model/labels.ts';
import { jumpHostsInputSchema, sshTransportSchema } from '../model/login.ts';
import { folderSchema, hostAddressSchema, nameSchema, installModeSchema } from '../model/model.ts';
import { clusterFileProxySchema } from '../basics/proxy.ts';
import { parseDurationInput, type ParseFailure } from '../basics/quantities.ts';
import { RETENTION_FORMATS, parseRetention, formatRetention } from '../model/scheduled-backups.ts';
import {
  type ClusterSettings,
  applySettingsChange,
  newClusterSettings,
  parseSetting,
  type SettingName,
  settingNames,
  settingTexts,
  type ConfiguredSettings,
} from '../model/settings.ts';

/** Large, because a generated file includes its CA bundles. */
export const MAX_CLUSTER_FILE_CHARACTERS = 1_000_000;
const MAX_HOSTS = 31;

/** Also accepts a number, because editors parse digits as a number, whereas Synod's reader sees a string. */
const word = z.union([z.string(), z.number()]).transform(String);

const words = z
  .union([z.string(), z.array(z.string())])
  .transform((given) => (Array.isArray(given) && given.length === 0 ? 'none' : String(given)));

function readBy<T>(read: (text: string) => T | Pick<ParseFailure, 'message'>, form: z.ZodType<string> = word) {
  const isProblem = (value: unknown): value is Pick<ParseFailure, 'message'> =>
    typeof value === 'object' && value !== null && 'message' in value;
  return form.transform((text, context): T => {
    const value = read(text);
    if (!isProblem(value)) return value;
    context.addIssue(value.message);
    return z.NEVER;
  });
}

const port = z.int('specify a port from 1 to 65535').min(1).max(65535);
const fingerprint = readBy<string>(parseSshFingerprint);
const folder = z
  .string()
  .overwrite((path) => path.replace(/(?<=.)\/+$/, ''))
  .pipe(folderSchema);

const nodeEntries = {
  'peer-port': port.optional().describe("Port for traffic between nodes. Default: 2380, or the node's current port."),
  'client-port': port.optional().describe("Port for clients. Default: 2379, or the node's current port."),
  'data-dir': folder.optional().describe('Data directory. Default: the standard location.'),
};

/** The entry for each of a host's further addresses. */
export const clusterFileNetworkKeys = {
  peerAddress: 'peer-address',
  clientAddress: 'client-address',
  listenPeer: 'listen-peer',
  listenClient: 'listen-client',
} as const satisfies Record<HostNetworkField, string>;

function networkEntry(field: HostNetworkField) {
  const { meaning, standard } = hostNetworkFieldTexts[field];
  return hostNetworkInputSchema.shape[field].describe(`${meaning}. Default: ${standard}.`);
}

const labels = z.record(z.string(), word).transform((given, context) => {
  const entries = Object.entries(given);
  const spaced = entries.find((entry) => /[\s,]/.test(entry.join('')));
  const read = spaced
    ? `${spaced[0]} contains a space or a comma`
    : parseLabelList(entries.map((one) => one.join('=')).join());
  if (typeof read !== 'string') return read;
  context.addIssue(read);
  return z.NEVER;
});

const hostEntry = z
  .strictObject({
    name: nameSchema.describe('Name of the host in the fleet.'),
    address: addressInputSchema.optional().describe('Host name or IP address for SSH.'),
    port: port.optional().describe('SSH port.'),
    user: hostAddressSchema.shape.user.optional().describe('Login user.'),
    key: z
      .string()
      .min(1)
      .max(4096)
      // Reject a pasted secret, because plans and failures show the path.
      .refine((path) => !/\n|-----BEGIN/.test(path), 'specify the path of the key, not the key itself')
      .optional()
      .describe('Path to the private key. A relative path is resolved from the directory of this file.'),
    login: z.enum(['default', 'agent', 'password']).optional().describe('How to log in if "key" is not set.'),
    alias: z.string().min(1).max(253).optional().describe('Host alias in ~/.ssh/config.'),
    via: jumpHostsInputSchema.optional().describe('Jump hosts: [user@]host[:port],… or none or configured.'),
    transport: sshTransportSchema
      .optional()
      .describe("Which SSH client to use: the built-in client or the system's OpenSSH."),
    fingerprint: fingerprint.optional().describe('The host key, as SHA256:… Only this key is trusted.'),
    'via-fingerprints': z.array(fingerprint).max(20).optional().describe('The host keys of the jump hosts.'),
    'peer-address': networkEntry('peerAddress'),
    'client-address': networkEntry('clientAddress'),
    'listen-peer': networkEntry('listenPeer'),
    'listen-client': networkEntry('listenClient'),
    labels: labels.optional().describe('Host labels, such as rack and site.'),
    ...nodeEntries,
  })
  .refine(({ key, login }) => key === undefined || login === undefined, {
    path: ['login'],
    message: 'specify either "key" or "login"',
  });
export type ClusterFileHostEntry = z.output<typeof hostEntry>;

const shortNames: Partial<Record<SettingName, string>> = { quotaBytes: 'quota', tlsSans: 'tls-san' };

/** The name of a setting in the file. */
export function clusterFileKeyOfSetting(name: SettingName): string {
  return shortNames[name] ?? name.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

function settingEntry(name: SettingName) {
  const { meaning, forms, show, isList } = settingTexts[name];
  const read = (text: string) => {
    const change = parseSetting(name, text);
    return typeof change === 'string' ? { message: change } : change;
  };
  return readBy(read, isList ? words : word)
    .optional()
    .describe(`${meaning}: ${forms}. Default: ${show(newClusterSettings)}.`);
}

function timeout(bounds: { min: number; max: number }, meaning: string) {
  return readBy<number>((text) => parseDurationInput(text, { ...bounds, bare: 'ms', step: 1 }))
    .optional()
    .describe(meaning);
}

/** What `configure` sets. */
type Configured = ConfiguredSettings & { readonly settings: ClusterSettings };

const settingEntries = z
  .strictObject({
    heartbeat: timeout(paxosTimingBounds.heartbeatMs, 'How often the leader contacts the other nodes.'),
    'election-timeout': timeout(
      paxosTimingBounds.electionTimeoutMs,
      'How long the leader may be silent before an election starts.',
    ),
    ...Object.fromEntries(settingNames.map((name) => [clusterFileKeyOfSetting(name), settingEntry(name)])),
  })
  .transform((given, context): Configured => {
    const { heartbeat = DEFAULT_HEARTBEAT_MS, 'election-timeout': election = DEFAULT_ELECTION_TIMEOUT_MS } = given;
    const message = `the election timeout (${election} ms) must be at least three heartbeats (${heartbeat} ms each)`;
    const path = [given['election-timeout'] === undefined ? 'heartbeat' : 'election-timeout'];
    if (election < 3 * heartbeat) context.addIssue({ code: 'custom', path, message });
    const changes = Object.values(given).filter((value) => typeof value === 'object');
    const settings = applySettingsChange(newClusterSettings, Object.assign({}, ...changes));
    return { heartbeatMs: heartbeat, electionTimeoutMs: election, settings };
  });

/** The entries of `settings` for these values. */
export function clusterFileSettingsOf(of: ConfiguredSettings): Map<string, string> {
  const { heartbeatMs, electionTimeoutMs, settings = {} } = of;
  return new Map([
    ['heartbeat', `${heartbeatMs}ms`],
    ['election-timeout', `${electionTimeoutMs}ms`],
    ...settingNames.map((name) => [clusterFileKeyOfSetting(name), settingTexts[name].show(settings)] as const),
  ]);
}

const hostEntries = z
  .array(z.union([nameSchema.transform((name): ClusterFileHostEntry => ({ name })), hostEntry]))
  .min(1, 'specify at least one host')
  .max(MAX_HOSTS, `a cluster can have at most ${MAX_HOSTS} hosts`)
  .superRefine((hosts, context) => {
    for (const [at, { name }] of hosts.entries())
      if (hosts.findIndex((other) => other.name === name) < at)
        context.addIssue({
          code: 'custom',
          path: [at],
          message: `${name} is listed twice; a host can run only one node of a cluster`,
        });
  });

const backupEntries = z.strictObject({
  keep: readBy<BackupRetention>((text) => parseRetention(text) ?? { message: `specify ${RETENTION_FORMATS}` })
    .optional()
    .describe(
      `Retention: keep one backup per period for this many ${RETENTION_FORMATS}. Default: ${formatRetention()}.`,
    ),
  'encrypt-to': ageRecipientsSchema
    .optional()
    .describe('The age public keys to encrypt backups to. An empty list ([]) disables encryption.'),
  to: z
    .string()
    .overwrite((place) => place.replace(/\/+$/, ''))
    .refine(
      (place) =>
        place === 'off' ||
        [folderDestinationSchema.shape.path, s3DestinationSchema.shape.url].some(
          (form) => form.safeParse(place).success,
        ),
      'specify https://HOST[:PORT]/BUCKET[/PREFIX] or an absolute path, with letters, digits, ".", "_" and "-"',
    )
    .optional()
    .describe(
      'Backup destination: an S3 URL, or a directory shared by all hosts. "off" keeps backups on the hosts only.',
    ),
  's3-access-key': s3DestinationSchema.shape.accessKey.optional().describe('The S3 access key ID.'),
  's3-secret-file': z
    .string()
    .min(1)
    .max(4096)
    .optional()
    .describe('File that contains the S3 secret key. Default: the current value.'),
  's3-session-token-file': z
    .string()
    .min(1)
    .max(4096)
    .optional()
    .describe('File that contains the session token for temporary credentials.'),
  's3-region': s3DestinationSchema.shape.region
    .unwrap()
    .optional()
    .describe('The S3 region. Default: detected from the address or the server.'),
  's3-ca': caBundleSchema.min(1).optional().describe("The endpoint's CA certificate: a file path or PEM text."),
  's3-sse': z
    .enum([...S3_ENCRYPTION_ALGORITHMS, 'off'])
    .optional()
    .describe('The server-side encryption to request for uploads.'),
  's3-sse-kms-key-id': s3DestinationSchema.shape.sseKmsKeyId.describe('The KMS key for server-side encryption.'),
});

export const clusterFileSchema = z
  .strictObject({
    name: nameSchema.describe('Name of the cluster.'),
    place: installModeSchema
      .optional()
      .describe(
        "Installation mode: the login user's home directory (the default), or system directories. Cannot be changed later.",
      ),
    'allow-unsafe-disk': z.boolean().optional().describe('Accept data directories in memory or on the network.'),
    ...nodeEntries,
    ca: nameSchema
      .optional()
      .describe('The intermediate CA that signs the certificates that nodes present to clients.'),
    'client-cas': z
      .array(z.string().min(1))
      .max(MAX_CLIENT_CAS)
      .optional()
      .describe('Additional CAs to trust for client certificates. Each entry is a file path or a certificate.'),
    hosts: hostEntries.describe(
      'One node runs on each host. A plain name refers to a host in the fleet or ~/.ssh/config.',
    ),
    settings: settingEntries
      .prefault({})
      .describe('Omitted settings use their defaults, except record-changes, which keeps its current value.'),
    proxy: clusterFileProxySchema
      .optional()
      .describe('The HTTP proxy for alerts and S3, or "off". If omitted, the current settings are kept.'),
    alerts: clusterFileAlertsSchema
      .optional()
      .describe('Where the nodes send alerts. If omitted, the current settings are kept.'),
    backups: backupEntries.optional().describe('Scheduled backups. If omitted, the current settings are kept.'),
  })
  .meta({ title: 'Synod cluster file' });
export type ClusterFile = z.output<typeof clusterFileSchema>;

/** Draft 7 is the one that all editors read. */
export function clusterFileJsonSchema(): z.core.JSONSchema.JSONSchema {
  return z.toJSONSchema(clusterFileSchema, { io: 'input', target: 'draft-7' });
}
