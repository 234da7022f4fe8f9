/** Builds the Go program of this folder, with etcd's client from Debian's sources. */
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../fixtures/built.ts';
import { GO_CLIENT, goSettings } from '../../run/setup/places.ts';
import { run } from '../../lab/command.ts';

const GO = '/usr/bin/go';
export const LOAD_PROGRAM = join(root, 'node_modules/.cache/bench-load');

/** Paths of PEM files. */
export type ClientFiles = Readonly<Record<'ca' | 'cert' | 'key', string>>;

export interface Access {
  readonly endpoints: readonly string[];
  readonly tls: ClientFiles;
}

export function goObstacle(): string | null {
  return [GO_CLIENT, GO].every(existsSync) ? null : "Debian's golang-go and golang-etcd-server-dev are not installed";
}

export async function buildLoad(): Promise<void> {
  const obstacle = goObstacle();
  if (obstacle !== null) throw new Error(`${obstacle}; as root, "npm run test:setup" installs them`);
  const sources = globSync('*.go', { cwd: import.meta.dirname }).map((name) => join(import.meta.dirname, name));
  await run(['env', ...goSettings, GO, 'build', '-o', LOAD_PROGRAM, ...sources], { timeoutMs: 600_000 });
}

/** `count` is the size of the workload, if it has one. */
export function loadArguments({ endpoints, tls }: Access, workload: string, count = 0): string[] {
  return [tls.ca, tls.cert, tls.key, workload, String(count), ...endpoints];
}
