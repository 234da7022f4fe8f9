/**
 * The folder of a demo. With its lab, it contains everything that the demo creates. If a demo is
 * killed, the next one recognises the folder by its owner's process identity and cleans up.
 */
import { lstatSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  identifyProcess,
  isProcessAlive,
  type ProcessIdentity,
  processIdentitySchema,
} from '../../engine/hosts/lab/process-identity.ts';
import { currentOsUser } from '../../engine/state/computer/own-user.ts';

const PREFIX = 'synod-demo-';
const OWNER_FILE = 'owner.json';
const MAX_PARENT_BYTES = 60;

export interface DemoFolder {
  readonly root: string;
  readonly stateDir: string;
}

/** Creates a new folder (mode 0700) in the system's temporary folder, or in /tmp if that path is too long. */
export async function createDemoFolder(): Promise<DemoFolder> {
  const root = mkdtempSync(join(parentFolder(), PREFIX));
  writeFileSync(join(root, OWNER_FILE), JSON.stringify(await identifyProcess(process.pid)), { mode: 0o600 });
  return { root, stateDir: join(root, 'state') };
}

export function removeDemoFolder(place: DemoFolder): void {
  rmSync(place.root, { recursive: true, force: true, maxRetries: 3 });
}

/** Folders of this user's demos whose process no longer runs. */
export async function abandonedDemoFolders(): Promise<DemoFolder[]> {
  const parent = parentFolder();
  const roots = readdirSync(parent)
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => join(parent, name))
    .filter(isOurs);
  const abandoned: DemoFolder[] = [];
  for (const root of roots) if (await isAbandoned(root)) abandoned.push({ root, stateDir: join(root, 'state') });
  return abandoned;
}

/** Needs a short path, because the engine's socket path is limited to about 100 bytes. The lab picks its own short folder. */
function parentFolder(): string {
  const preferred = realpathSync(tmpdir());
  return preferred.length <= MAX_PARENT_BYTES ? preferred : realpathSync('/tmp');
}

/** Whether it is a folder as `createDemoFolder` creates it: no link, owned by this user, and closed to others. */
function isOurs(root: string): boolean {
  const stat = lstatSync(root, { throwIfNoEntry: false });
  return stat?.isDirectory() === true && stat.uid === currentOsUser().uid && (stat.mode & 0o077) === 0;
}

/** A folder without a readable owner file counts as in use: another demo may be creating it right now. */
async function isAbandoned(root: string): Promise<boolean> {
  let owner: ProcessIdentity;
  try {
    owner = processIdentitySchema.parse(JSON.parse(readFileSync(join(root, OWNER_FILE), 'utf8')));
  } catch {
    return false;
  }
  return !(await isProcessAlive(owner));
}
