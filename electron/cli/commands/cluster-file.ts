/** `synod cluster file`, and `plan` and `apply` with `--file`. */
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { listed } from '../../../cluster-node/contract/wording.ts';
import { clusterFileJsonSchema, MAX_CLUSTER_FILE_CHARACTERS } from '../../contract/cluster-file-format.ts';
import { describeSecretFiles, type FilePlan, type GivenFile, hasNothingToDo } from '../../contract/cluster-files.ts';
import type { HostView } from '../../contract/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { again, commandLine } from '../again.ts';
import {
  CommandFailure,
  Declined,
  type GlobalOptions,
  note,
  planExitCodes,
  printResult,
  UsageError,
  withEngine,
  withEngineAnew,
  withEngineToRead,
} from '../context.ts';
import { findCluster } from '../find.ts';
import { describeOutcome, follow, waitingFor } from '../follow.ts';
import { hintsFor } from '../hints.ts';
import { linesOf } from '../lines.ts';
import { localPath } from '../local-path.ts';
import { print, printJson } from '../output.ts';
import type { ReadingClient } from '../reading-client.ts';
import { resolveStateDir } from '../state-dir.ts';
import { sudoPassword } from '../sudo-password.ts';
import { confirm, confirmName, isAtTerminal } from '../terminal.ts';
import { readText } from '../text-input.ts';
import { describeFilePlan, refused } from './plan-text.ts';

interface FileOptions extends GlobalOptions {
  readonly file: string;
  /** The cluster that the command names, if it names one. */
  readonly name: string | undefined;
  readonly plan?: string;
  readonly why?: string;
  readonly yes?: boolean;
  readonly confirm?: string;
}

export function addClusterFileCommand(program: Command, cluster: Command): void {
  cluster
    .command('file')
    .argument('[cluster]')
    .description('print the cluster as a YAML file for `plan --file` and `apply --file`; it holds no secrets')
    .option('--schema', "print the file's JSON schema for editors instead")
    .action(async (name: string | undefined, { schema }: { schema?: boolean }) => {
      const options = program.opts<GlobalOptions>();
      if (schema && name !== undefined) throw new UsageError('give either a cluster or --schema');
      if (schema && options.json) return printJson({ ok: true, schema: clusterFileJsonSchema() });
      if (schema) return print(linesOf(JSON.stringify(clusterFileJsonSchema(), null, 2)));
      await withEngine(resolveStateDir(options.state), async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), name);
        const { text } = await client.clusterFiles.write({ clusterId });
        printResult(options, { ok: true, text }, () => linesOf(text));
      });
    });
}

export async function planFromFile(given: FileOptions): Promise<void> {
  const file = await readFile(given.file);
  await withEngineToRead(resolveStateDir(given.state), async (client) => {
    const plan = await planOf(client, file, given);
    const isRefused = plan.refusals.length > 0;
    const apply = applyCommand(plan, given, ['--plan', plan.hash ?? '']);
    const next = isRefused || hasNothingToDo(plan) ? [] : `To apply exactly this plan: ${apply}`;
    printResult(given, { ok: !isRefused, plan }, () => [describeFilePlan(plan), next]);
    process.exitCode = planExitCodes[isRefused ? 'refused' : hasNothingToDo(plan) ? 'nothingToDo' : 'pending'];
  });
}

export async function applyFromFile(given: FileOptions): Promise<void> {
  const file = await readFile(given.file);
  await withEngineAnew(resolveStateDir(given.state), async (client) => {
    let plan = await planOf(client, file, given);
    if (plan.refusals.length > 0) throw refused(plan);
    if (hasNothingToDo(plan)) return printResult(given, { ok: true, changes: 0, plan }, () => describeFilePlan(plan));
    refuseOtherPlan(plan, given);
    const isAgreed = isAgreedTo(plan, given);
    if (!isAgreed && (given.json || !isAtTerminal())) return leavePending(plan, given);
    if (plan.newHosts.length > 0) {
      if (!isAgreed) await agreeToHosts(plan);
      await addHosts(client, file, plan);
      plan = await planOf(client, file, given);
      if (plan.refusals.length > 0)
        throw refused(plan, 'The hosts were added to the fleet, and nothing was changed on them.');
      refuseOtherPlan(plan, given);
    }
    if (isAgreedTo(plan, given))
      note(...[...describeSecretFiles(plan), ...plan.warnings].map((warning) => `  note: ${warning}`));
    else await agreeAtTerminal(plan);
    const order = {
      plan: plan.hash ?? '',
      confirmNames: plan.deletes,
      acceptOutage: plan.stopsWrites,
      why: given.why ?? null,
    };
    const { operationId } = await client.clusterFiles.apply({ ...file, ...order });
    // Without --plan: after some steps, the rest is a different plan.
    const operation = await follow(client, operationId, applyCommand(plan, given, ['--yes']));
    const { clusterId } = findCluster(await client.fleet.get(), plan.name);
    printResult(given, { ok: true, clusterId, changes: plan.steps.length, operation }, () =>
      describeOutcome(operation),
    );
    if (plan.clusterId !== null || given.json) return;
    note('This computer has the only copy of its keys.');
    for (const hint of hintsFor({ remedies: [{ kind: 'saveKeys', cluster: plan.name }] })) note(`  ${hint}`);
  });
}

function applyCommand({ deletes }: FilePlan, { file }: FileOptions, consent: readonly string[]): string {
  const names = deletes.length > 0 ? ['--confirm', deletes.join()] : [];
  return commandLine(['cluster', 'apply', '--file', file, ...consent, ...names]);
}

async function readFile(path: string): Promise<GivenFile> {
  const read = await readText(path, { what: 'a cluster file', maxCharacters: MAX_CLUSTER_FILE_CHARACTERS });
  return { ...read, folder: dirname(localPath(path)) };
}

async function planOf(client: ReadingClient, file: GivenFile, { name }: FileOptions): Promise<FilePlan> {
  const plan = await waitingFor('checking the hosts', client.clusterFiles.plan(file));
  if (name !== undefined && name !== plan.name)
    throw new UsageError(
      `${file.source} describes the cluster ${plan.name}, not ${name}. A cluster's name cannot change`,
    );
  return plan;
}

function refuseOtherPlan({ hash, name }: FilePlan, given: FileOptions): void {
  if (given.plan === undefined) return;
  if (given.plan.length < 4)
    throw new UsageError('--plan: give the hash of the plan, or at least its first 4 characters');
  if (hash?.startsWith(given.plan)) return;
  throw new CommandFailure({
    host: null,
    step: 'plan',
    command: null,
    exitCode: null,
    stderr: null,
    kind: 'stalePlan',
    message: `${name} or its file has changed since the plan ${given.plan}. Nothing was changed on any host.`,
    nextStep: `Plan it again: ${commandLine(['cluster', 'plan', '--file', given.file])}`,
  });
}

/** A line that is missing from a file deletes a node, so `--yes` is not enough for that. */
function isAgreedTo({ deletes }: FilePlan, given: FileOptions): boolean {
  if (deletes.length === 0) return given.yes === true || given.plan !== undefined;
  const confirmed = given.confirm?.split(',').map((name) => name.trim()) ?? [];
  return deletes.every((name) => confirmed.includes(name));
}

function leavePending(plan: FilePlan, given: FileOptions): void {
  printResult(given, { ok: true, changes: plan.steps.length, plan }, () => describeFilePlan(plan));
  const consent = plan.deletes.length > 0 ? { '--confirm': plan.deletes.join() } : { '--yes': true as const };
  note(`Nothing was changed. To run it: ${again(consent)}`);
  process.exitCode = planExitCodes.pending;
}

async function agreeToHosts(plan: FilePlan): Promise<void> {
  print(describeFilePlan(plan));
  const names = listed(plan.newHosts.map(({ name }) => name));
  if (!(await confirm(`Add ${names} to the fleet, and then see the whole plan?`))) throw new Declined();
}

async function agreeAtTerminal(plan: FilePlan): Promise<void> {
  print(describeFilePlan(plan));
  if (plan.deletes.length === 0 && !(await confirm('Do it?'))) throw new Declined();
  for (const name of plan.deletes)
    if (!(await confirmName(`This deletes ${name} and its data.`, name))) throw new Declined();
}

/** Asks for one key at a time, because the answer about a jump host settles all hosts behind it. */
export async function addHosts(
  client: EngineClient,
  file: GivenFile,
  { newHosts }: Pick<FilePlan, 'newHosts'>,
): Promise<void> {
  const before = new Set((await client.fleet.get()).hosts.map(({ hostId }) => hostId));
  // Other commands may add hosts meanwhile.
  const isOurs = ({ hostId, name }: HostView) => !before.has(hostId) && newHosts.some((host) => host.name === name);
  const added = async () => (await client.fleet.get()).hosts.filter(isOurs);
  try {
    for (;;) {
      const { waiting } = await waitingFor('connecting to the hosts', client.clusterFiles.addHosts(file));
      if (waiting[0] === undefined) break;
      await askAbout(client, waiting[0], waiting);
    }
  } catch (error) {
    // As with `host add`, a host that cannot be used does not stay.
    for (const { hostId, reachability } of await added())
      if (reachability.state !== 'reachable') await client.hosts.remove({ hostId });
    throw error;
  }
  const secret = sudoPassword();
  if (secret === null) return;
  await Promise.allSettled(
    (await added()).map(({ hostId }) => client.hosts.provideSecret({ hostId, secret, purpose: 'sudo' })),
  );
}

async function askAbout(client: EngineClient, host: HostView, waiting: readonly HostView[]): Promise<void> {
  const { offeredKey: key, failure } = host.reachability;
  if (key === null && failure !== null) throw new CommandFailure(failure);
  if (key !== null && (await confirm('Is this the right key?', ['This key is not known yet:', `  ${offered(host)}`]))) {
    await client.hosts.trustKey({ hostId: host.hostId, fingerprint: key.fingerprint });
    return;
  }
  const keys = new Set(waiting.filter(({ reachability }) => reachability.offeredKey !== null).map(offered));
  throw new CommandFailure({
    host: host.name,
    step: 'connect',
    command: null,
    exitCode: null,
    stderr: null,
    kind: 'hostKeyUnknown',
    message: 'The file lacks the fingerprints of host keys that are not trusted yet. Nothing was changed on any host.',
    nextStep: [
      'Compare them on the hosts (ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub):',
      ...keys,
      `If they match, write each into its host's entry, as "fingerprint" or for a jump host in "via-fingerprints".`,
    ].join('\n'),
  });
}

function offered({ name, reachability: { offeredKey: key } }: HostView): string {
  return `${key?.jumpHost === undefined ? name : `the jump host ${key.jumpHost}`}: ${key?.keyType} ${key?.fingerprint}`;
}
