/** Stands in for the node's program, which the thread for passwords runs. */
import { servePasswords } from './password-thread.ts';

await servePasswords();
