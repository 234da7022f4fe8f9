/** An engine of its own for a test: state folder, the built programs, and a client of its contract. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ContractRouterClient } from '@orpc/contract';
import { createRouterClient } from '@orpc/server';
import { pino } from 'pino';
import { loadResources } from '../../electron/cli/resources.ts';
import { wholes } from '../../electron/contract/changes.ts';
import type { Contract } from '../../electron/contract/contract.ts';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import type { Prompt } from '../../electron/contract/login.ts';
import type { MembersChange } from '../../electron/contract/members.ts';
import type { Operation } from '../../electron/contract/model.ts';
import { createEngine, type Engine, type EngineOptions, type EngineResources } from '../../electron/engine/engine.ts';
import { labDown } from '../../electron/engine/hosts/lab/lab.ts';
import { labRootFor } from '../../electron/engine/hosts/lab/lab-place.ts';
import { dist, nodeBundle } from '../fixtures/built.ts';
import { writeSmallRuntime } from '../fixtures/light.ts';
import { DEADLINE_MS } from '../fixtures/until.ts';

export type Client = ContractRouterClient<Contract>;

/** A short path: unix sockets of nodes lie below it. */
export function makeStateDir(): string {
  return mkdtempSync(join(tmpdir(), 'sy-'));
}

/** What was built, as the command line finds it. The node's program is copied into `outDir`, so that a build meanwhile does not change it. */
export async function buildResources(outDir: string): Promise<EngineResources> {
  mkdirSync(outDir, { recursive: true });
  const nodeBundlePath = join(outDir, 'synod-node.cjs');
  await copyFile(nodeBundle, nodeBundlePath);
  return { ...loadResources(dist), nodeBundlePath, runtimePackages: {}, runtimeCacheDir: join(outDir, 'runtimes') };
}

/**
 * A runtime that is a script of a few bytes: for tests that are not about the upload of 120 MB. `node`: where hosts have a Node; those
 * that are folders of this machine have this machine's.
 */
export function withSmallRuntime(resources: EngineResources, outDir: string, node?: string): EngineResources {
  const runtimePath = join(outDir, 'small-runtime');
  // Sessions get a clean environment; without the cache every start of a node would compile it anew.
  const script = `#!/bin/sh\nNODE_COMPILE_CACHE='${join(outDir, 'compiled')}' exec '${node}' "$@"\n`;
  if (node === undefined) writeSmallRuntime(runtimePath);
  else writeFileSync(runtimePath, script, { mode: 0o755 });
  return { ...resources, runtimes: { [process.arch]: runtimePath }, runtimeVersion: 'small-test' };
}

export interface EngineUnderTest {
  readonly engine: Engine;
  readonly client: Client;
}

/** `options`: what the engine is given besides. */
export async function startEngine(
  stateDir: string,
  resources: EngineResources,
  options: Partial<EngineOptions> = {},
): Promise<EngineUnderTest> {
  const log = pino({ level: process.env['SYNOD_TEST_LOG'] ?? 'silent' });
  const engine = await createEngine({ stateDir, resources, log, ...options });
  return { engine, client: createRouterClient(engine.router, { context: {} }) };
}

/** Waits for the operation's end; throws with its failure where it did not succeed. */
export async function succeeded(client: Client, operationId: string): Promise<Operation> {
  const operation = await ended(client, operationId);
  if (operation.state !== 'succeeded') throw new Error(JSON.stringify(operation.failure ?? operation, null, 1));
  return operation;
}

export async function ended(client: Client, operationId: string): Promise<Operation> {
  let last: Operation | null = null;
  for await (const operation of await client.operations.watch({ operationId })) last = operation;
  if (last === null) throw new Error('the operation was never shown');
  return last;
}

/** The first snapshot in which it holds. */
export async function snapshotWhere(client: Client, holds: (fleet: FleetSnapshot) => boolean): Promise<FleetSnapshot> {
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const changes = await client.fleet.changes(undefined, { signal });
  for await (const fleet of wholes<FleetSnapshot>(changes)) if (holds(fleet)) return fleet;
  throw new Error(`it did not come to that within ${DEADLINE_MS} ms`);
}

/** What has to be repeated for a change of members. */
export async function confirmNameOf({ fleet }: Client, change: MembersChange): Promise<string | null> {
  if (change.kind !== 'remove' && change.kind !== 'replace') return null;
  const nodes = (await fleet.get()).clusters.flatMap((cluster) => [...cluster.nodes, ...cluster.leaving]);
  return nodes.find(({ nodeId }) => nodeId === change.nodeId)?.name ?? null;
}

/** A person at the console while `work` goes on, who gives these answers one after the other. Returns what was asked. */
export async function withAnswers(
  client: Client,
  answers: readonly string[],
  work: () => Promise<unknown>,
): Promise<Omit<Prompt, 'promptId'>[]> {
  const asked: Omit<Prompt, 'promptId'>[] = [];
  const watching = new AbortController();
  const person = (async () => {
    for await (const prompts of await client.prompts.watch(undefined, { signal: watching.signal }))
      for (const { promptId, ...prompt } of prompts) {
        const answer = answers[asked.length];
        asked.push(prompt);
        await client.prompts.answer({ promptId, answers: answer === undefined ? null : [answer], keep: false });
      }
  })();
  await work();
  watching.abort();
  await person;
  return asked;
}

/** Takes down whatever a test left. */
export async function cleanUp(stateDir: string): Promise<void> {
  await labDown(labRootFor(stateDir));
  rmSync(stateDir, { recursive: true, force: true });
}
