/**
 * The files of a lab: its folder, the file that describes it, and the marker that proves that Synod may delete the
 * folder.
 */
import { chmod, lstat, mkdir, readdir, realpath, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { writeDurably } from '../../state/computer/private-files.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { readIfPresent } from '../ssh/config/world.ts';

export const LAB_HOST_VARIABLE = 'SYNOD_LAB_HOST';

/** Maximum length of the root's path. A new lab gets a shorter one: see lab-place.ts. */
export const MAX_LAB_ROOT_PATH_BYTES = 55;

const portSchema = z.number().int().min(1).max(65535);

export const labHostSchema = z.object({
  /** "host-1", "host-2", … */
  name: z.string().regex(/^host-\d+$/),
  /** In the lab's own loopback network, if the system allows it. Otherwise 127.0.0.1, with a separate port for each host. */
  address: z.string(),
  sshPort: portSchema,
  home: z.string(),
  /** "SHA256:…" */
  hostKeyFingerprint: z.string(),
  /** "ssh-ed25519 AAAA…" */
  hostPublicKey: z.string(),
});
export type LabHost = z.infer<typeof labHostSchema>;

export const labStateSchema = z.object({
  /** Absolute path without symbolic links. */
  root: z.string(),
  hosts: z.array(labHostSchema),
  /** The only user: the one that runs the console. */
  user: z.string(),
  clientKeyPath: z.string(),
  knownHostsPath: z.string(),
});
export type LabState = z.infer<typeof labStateSchema>;

/**
 * Paths in a lab's folder. Home folders have short names, because the paths of unix sockets may have at most 100
 * bytes.
 */
export const labLayout = (root: string) =>
  ({
    marker: join(root, '.synod-lab'),
    state: join(root, 'lab.json'),
    lock: join(root, 'lock'),
    server: join(root, 'server.json'),
    serverLog: join(root, 'server.log'),
    keys: join(root, 'keys'),
    clientKey: join(root, 'keys', 'client'),
    knownHosts: join(root, 'known_hosts'),
    hostKey: (name: string) => join(root, 'keys', name),
    home: (name: string) => join(root, name),
  }) as const;

/**
 * Creates the root folder with mode 0700 and the marker. Returns its path without symbolic links. Refuses a folder
 * that contains something else.
 */
export async function createLabRoot(root: string): Promise<string> {
  await mkdir(root, { recursive: true, mode: 0o700 });
  await refuseForeign(root);
  await chmod(root, 0o700);
  const real = await realpath(root);
  const { marker } = labLayout(real);
  if (await isLabRoot(real)) return real;
  const others = (await readdir(real)).filter((name) => !name.startsWith('lock'));
  // Checked again, because another labUp may have created the marker in between.
  if (others.length > 0 && !(await isLabRoot(real))) {
    throw new Error(`${real} is not empty and is not a Synod lab: specify another directory, or empty this one`);
  }
  await writeFile(marker, 'A lab of Synod: `synod lab down` removes this folder.\n', { mode: 0o600 });
  return real;
}

/** True if the folder has the lab's marker. */
export async function isLabRoot(root: string): Promise<boolean> {
  return (await readIfPresent(labLayout(root).marker)) !== null;
}

/** In a folder that all users can write to, another user may have created it first. */
async function refuseForeign(root: string): Promise<void> {
  const found = await lstat(root);
  if (!found.isDirectory())
    throw new Error(`${root} is not a real directory: a lab cannot be stored behind a symbolic link. Remove it`);
  if (process.getuid && found.uid !== process.getuid())
    throw new Error(`${root} belongs to another user (${found.uid}), so it cannot be your lab directory. Remove it`);
}

/**
 * null: there is no lab, or it was never completed. Throws FailureError. `labUnreadable`: Synod did not write this
 * file. `labCopied`: the folder is a copy, so its hosts are elsewhere and may be running.
 */
export async function readLabState(root: string): Promise<LabState | null> {
  const path = labLayout(root).state;
  const text = await readIfPresent(path);
  if (text === null) return null;
  await refuseForeign(root);
  const state = parseState(path, text);
  const [here, named] = await Promise.all([root, state.root].map((folder) => realpath(folder).catch(() => null)));
  if (here === named) return state;
  throw new FailureError({
    kind: 'labCopied',
    message: `${root} is a copy of the lab at ${state.root}, whose hosts run there. Nothing was changed.`,
    nextStep: `Remove the directory ${root}; then you can start a new lab there.`,
  });
}

function parseState(path: string, text: string): LabState {
  try {
    return labStateSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new FailureError(
      {
        kind: 'labUnreadable',
        message: `${path}, which describes the lab, is damaged and cannot be read. Nothing was changed.`,
        nextStep: 'Remove the lab, which does not need that file. Then start it again.',
        remedies: [{ kind: 'removeLab' }],
      },
      { cause: error },
    );
  }
}

/** Replaces a JSON file atomically. */
export async function writeJson(path: string, value: unknown): Promise<void> {
  await writeDurably(path, `${JSON.stringify(value, null, 2)}\n`);
}
