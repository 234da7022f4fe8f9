/** The thread that runs bcrypt for passwords.ts. It answers in the order of the requests. */
import { once } from 'node:events';
import { parentPort } from 'node:worker_threads';
import { compareSync, genSaltSync, hashSync } from 'bcryptjs';

/** etcd's default. */
const COST = 10;

/** Without a hash, the answer is a new hash. With one, the answer says whether the password matches. */
export interface PasswordHashJob {
  readonly password: string;
  readonly hash?: string;
}

export async function runPasswordHashWorker(): Promise<number> {
  const parent = parentPort;
  if (parent === null) throw new Error('this command runs only as a thread of a node');
  parent.on('message', ({ password, hash }: PasswordHashJob) =>
    parent.postMessage(hash === undefined ? hashSync(password, genSaltSync(COST)) : matches(password, hash)),
  );
  await once(parent, 'close');
  return 0;
}

/** A malformed hash, which a backup of etcd may contain, matches nothing. */
function matches(password: string, hash: string): boolean {
  try {
    return compareSync(password, hash);
  } catch {
    return false;
  }
}
