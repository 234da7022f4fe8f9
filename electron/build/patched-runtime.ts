import { chmodSync, copyFileSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { RUNTIME_LIBRARY_FILE } from '../../cluster-node/shared/contract/host/host-layout.ts';
import { patchFileSync } from '../engine/state/computer/file-patches.ts';
import { hostRuntimes } from '../engine/state/computer/host-runtime.ts';

/** Copies the hosts' runtime as a host gets it, with its library beside it. The copy runs on a Linux without libatomic. */
export function copyPatchedRuntime(from: string, to: string, architecture: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to);
  chmodSync(to, 0o755);
  patchFileSync(to, hostRuntimes[architecture as keyof typeof hostRuntimes].patches);
  const library = join(dirname(to), RUNTIME_LIBRARY_FILE);
  copyFileSync(join(import.meta.dirname, `../../cluster-node/libatomic/${architecture}.so`), library);
  chmodSync(library, 0o644);
}
