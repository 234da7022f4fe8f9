/** Vitest turns each use of an import into a call, which slows a simulation down. This loads modules as Node itself does. */
import { createRequire } from 'node:module';

/** `path` is relative to this folder. The module shares no class and no state with those that Vitest has loaded. */
export const natively: (path: string) => unknown = createRequire(import.meta.url);
