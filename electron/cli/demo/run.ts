/**
 * The demo: starts hosts on this computer, creates a cluster on them, and opens the console. Removes everything at the
 * end.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { clientEndpointOf } from '../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { pluralize } from '../../../cluster-node/shared/contract/common/wording.ts';
import { labResidueScope } from '../../engine/changes/hosts/lab/lab-scope.ts';
import { labDown } from '../../engine/hosts/lab/lab.ts';
import { labRootFor } from '../../engine/hosts/lab/lab-place.ts';
import { type LabResidueScope, settledLabResidue } from '../../engine/hosts/lab/residue.ts';
import { shellQuote } from '../../engine/hosts/ssh/basics/shell-command.ts';
import { whyCannotHostNodes } from '../../engine/state/computer/system.ts';
import { FailureError } from '../../engine/state/failures/failure.ts';
import { FleetStore } from '../../engine/state/store/store.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { etcdctlStatusCommand } from '../../shared/client-call.ts';
import { runDemoConsole } from '../window/console.ts';
import { toCliFailure, printFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { openElectronWindow } from '../window/electron-window.ts';
import { distDir, inProcessEngineClient, openEngine } from '../starting/engine.ts';
import { followOperation } from '../running/follow.ts';
import { splitLines } from '../printing/lines.ts';
import { openAppWindow } from '../window/open-window.ts';
import { print, printJson } from '../printing/output.ts';
import { waitForInterrupt, wasSignalled } from '../starting/signals.ts';
import { LINK_VALIDITY } from '../../shared/browser-session.ts';
import { DemoCluster } from './endpoints.ts';
import { runDemoScenario } from './exercise.ts';
import { abandonedDemoFolders, type DemoFolder, createDemoFolder, removeDemoFolder } from './place.ts';

export interface DemoOptions {
  readonly nodes: number;
  readonly headless?: boolean;
  readonly once?: boolean;
  readonly json?: boolean;
}

/** Exits the process, because interrupted work may still wait for answers that never come. */
export async function runDemoCommand(options: DemoOptions): Promise<never> {
  if (whyCannotHostNodes !== null) throw new FailureError({ kind: 'noLab', ...whyCannotHostNodes });
  await cleanUpAfterOthers();
  const place = await createDemoFolder();
  const opened = new Opened();
  const result = await runDemo(place, options, opened);
  // Provisioning must have stopped before the hosts are removed.
  await opened.close();
  const residue = await tearDown(place);
  const outcome = { ...result, ok: result.ok && residue.length === 0, residue };
  if (options.once) printResult(options, outcome, () => splitLines(JSON.stringify(outcome, null, 2)));
  process.exit(outcome.ok ? 0 : 1);
}

type Outcome = { readonly ok: boolean } & Record<string, unknown>;

/** Resources that the demo must close. They are closed once, at its end or by an interruption. */
class Opened {
  #closers: (() => unknown)[] = [];

  hold(close: () => unknown): void {
    this.#closers.push(close);
  }

  async close(): Promise<void> {
    for (const close of this.#closers.splice(0).toReversed()) await close();
  }
}

/** Never throws, so that the demo is always cleaned up afterwards. */
async function runDemo(place: DemoFolder, options: DemoOptions, opened: Opened): Promise<Outcome> {
  try {
    return await Promise.race([
      options.once ? runOnce(place, options, opened) : runUntilInterrupted(place, options, opened),
      stopped(options),
    ]);
  } catch (error) {
    const failure = toCliFailure(error);
    printFailure(failure);
    const outcome = { ok: false, error: failure };
    if (!options.once && options.json) printJson(outcome);
    return outcome;
  }
}

/** Resolves at the first Ctrl-C, which ends the demo cleanly. */
async function stopped(options: DemoOptions): Promise<Outcome> {
  const signal = await waitForInterrupt();
  printNote(`${signal}: stopping the demo.`);
  // With `once`, an interrupted exercise has proved nothing, so it counts as failed.
  return { ok: options.once !== true, interrupted: signal };
}

async function provision(client: EngineClient, nodes: number): Promise<number> {
  printNote(
    `Starting ${pluralize(nodes, 'SSH host')} on this computer and creating a cluster of ${pluralize(nodes, 'node')} there.`,
  );
  const startedAtMs = performance.now();
  await followOperation(client, (await client.lab.createTrialCluster({ nodes })).operationId);
  return Math.ceil(performance.now() - startedAtMs);
}

async function describeFleet(client: EngineClient) {
  const fleet = await client.fleet.get();
  return {
    hosts: fleet.hosts.map((host) => ({ name: host.name, address: host.address, port: host.port, user: host.user })),
    nodes: fleet.clusters.flatMap((cluster) =>
      cluster.nodes.map((node) => ({
        name: node.name,
        nodeId: node.nodeId,
        host: fleet.hosts.find((host) => host.hostId === node.hostId)?.name ?? node.hostId,
        endpoint: clientEndpointOf(node),
      })),
    ),
  };
}

async function runOnce(place: DemoFolder, options: DemoOptions, opened: Opened): Promise<Outcome> {
  const engine = await openEngine(place.stateDir);
  opened.hold(() => engine.close());
  const client = inProcessEngineClient(engine);
  const provisionMs = await provision(client, options.nodes);
  const fleet = await describeFleet(client);
  const result = await runDemoScenario(client);
  return { ok: result.writesAcknowledged > 0 && result.writesLost === 0, ...fleet, provisionMs, ...result };
}

async function runUntilInterrupted(place: DemoFolder, options: DemoOptions, opened: Opened): Promise<Outcome> {
  const console = await runDemoConsole(place.stateDir);
  opened.hold(() => console.close());
  const client = inProcessEngineClient(console.engine);
  const provisionMs = await provision(client, options.nodes);
  const cluster = await DemoCluster.connect(client);
  const endpoints = cluster.nodes.map((node) => node.endpoint);
  cluster.close();
  const url = console.server.newUrl();
  const fleet = await describeFleet(client);
  if (options.json)
    printJson({ ok: true, url, endpoints, tls: cluster.tls, state: place.stateDir, ...fleet, provisionMs });
  else describeHowToUse(place, endpoints, cluster.tls);
  if (options.headless || !(await showWindow(place, opened, console.server.newUrl))) await showAddress(url, options);
  return { ok: true };
}

function describeHowToUse(
  { stateDir }: DemoFolder,
  endpoints: readonly string[],
  tls: { ca: string; cert: string; key: string } | null,
): void {
  printNote('To use the command line with this cluster, specify its state directory. For example:');
  printNote(`  SYNOD_STATE=${shellQuote(stateDir)} synod cluster status`);
  printNote(`Endpoints for etcd clients: ${endpoints.join(', ')}. For example:`);
  printNote(`  ${etcdctlStatusCommand({ endpoints, tls })}`);
}

const HOW_IT_ENDS = 'Ctrl-C stops the demo and removes everything it created.';
const HOW_THE_WINDOW_ENDS =
  'The console is open. Close its window or press Ctrl-C to stop the demo and remove everything it created.';

/** Prints the address and waits until Ctrl-C. */
async function showAddress(url: string, options: DemoOptions): Promise<void> {
  if (!options.json) print(url);
  printNote(`Open this address in a browser. ${LINK_VALIDITY} ${HOW_IT_ENDS}`);
  await waitForInterrupt();
}

/** Opens a window and waits until it is closed or Ctrl-C is pressed. Returns false if no window can be opened. */
async function showWindow(place: DemoFolder, opened: Opened, newUrl: () => string): Promise<boolean> {
  printNote('Opening the console …');
  const electron = await openElectronWindow(place.stateDir, distDir, {
    onDrawn: () => printNote(HOW_THE_WINDOW_ENDS),
    offerBrowser: () =>
      printNote(`To use a browser instead, open this address: ${newUrl()}`, LINK_VALIDITY, HOW_IT_ENDS),
  });
  if (electron !== null) {
    opened.hold(() => electron.close());
    const ended = await electron.ended;
    if ('exitCode' in ended) return true;
    printNote(...splitLines(ended.obstacle), 'The console opens in a browser window instead.');
  }
  if (wasSignalled()) return true;
  const url = newUrl();
  const window = openAppWindow(url, () =>
    printNote(HOW_THE_WINDOW_ENDS, `If you see no window, open this address in any browser: ${url}`),
  );
  opened.hold(() => window.close());
  const obstacle = await window.ended;
  if (obstacle !== null) printNote(obstacle);
  return obstacle === null;
}

/** Stops the hosts, deletes the demo's folder, and returns anything that is left. */
async function tearDown(place: DemoFolder): Promise<readonly unknown[]> {
  const labRoot = labRootFor(place.stateDir);
  const scope = await whereItListened(place, labRoot);
  try {
    if (existsSync(labRoot)) await labDown(labRoot);
  } catch (error) {
    printFailure(toCliFailure(error));
  }
  removeDemoFolder(place);
  const residue = await settledLabResidue(labRoot, scope);
  const left = existsSync(place.root) ? [...residue, { kind: 'folder', what: place.root }] : residue;
  const reported = left.map(({ kind, what }) => `${kind} ${what}`).join('; ');
  printNote(left.length === 0 ? 'Stopped. Nothing is left behind.' : `Still on this computer: ${reported}`);
  return left;
}

/** Reads the demo's addresses and ports before its folder is deleted. A demo that was killed early may have none. */
async function whereItListened(place: DemoFolder, labRoot: string): Promise<LabResidueScope> {
  const path = join(place.stateDir, 'fleet.db');
  if (!existsSync(path)) return { hosts: [], ports: [] };
  try {
    const store = new FleetStore({ path, clock: Date.now });
    return await labResidueScope(labRoot, store).finally(() => store.close());
  } catch (error) {
    printNote(`synod: cannot read the addresses of the demo: ${toCliFailure(error).message}`);
    return { hosts: [], ports: [] };
  }
}

async function cleanUpAfterOthers(): Promise<void> {
  for (const place of await abandonedDemoFolders()) {
    printNote(`Cleaning up after an earlier demo that was killed: ${place.root}`);
    await tearDown(place);
  }
}
