/** Stands in for the node's program, which the thread for passwords runs. */
import { runPasswordHashWorker } from './password-thread.ts';

await runPasswordHashWorker();
