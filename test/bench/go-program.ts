/** Builds a program that uses etcd's Go client, from Debian's sources. */
import { existsSync } from 'node:fs';
import { GO_CLIENT, goSettings } from '../run/setup/places.ts';
import { run } from '../lab/command.ts';

const GO = '/usr/bin/go';

export function goObstacle(): string | null {
  return [GO_CLIENT, GO].every(existsSync) ? null : "Debian's golang-go and golang-etcd-server-dev are not installed";
}

export async function buildGoProgram(sources: string | readonly string[], program: string): Promise<void> {
  await run(['env', ...goSettings, GO, 'build', '-o', program, ...[sources].flat()], { timeoutMs: 600_000 });
}
