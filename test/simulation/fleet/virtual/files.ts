/**
 * A process's asynchronous file access, done on the real files by the synchronous calls. Each call is an event, so
 * their order is the seed's, and a process can be killed between any two. Nothing is synced: consoles lose no power.
 */
import fs from 'node:fs';
import promises from 'node:fs/promises';
import { type AnyFunction, functionOf } from './redirect.ts';
import type { Runtime } from './runtime.ts';

const BY_PATH = 'readFile writeFile readdir mkdir mkdtemp rename rm stat lstat link chmod copyFile'.split(' ');

export function replaceFiles(runtime: Runtime): void {
  /** Those of killed processes are closed at the end. */
  const descriptors = new Set<number>();
  runtime.atEnd(() => descriptors.forEach((descriptor) => fs.closeSync(descriptor)));
  const open = (...given: unknown[]) => {
    const descriptor = syncCall('open')(...given) as number;
    descriptors.add(descriptor);
    return descriptor;
  };
  const close = (descriptor: unknown) =>
    void (descriptors.delete(descriptor as number) && syncCall('close')(descriptor));
  const inProcess = (target: object, name: string, replacement: AnyFunction) => {
    const real = functionOf(target, name);
    runtime.replace(target, {
      [name]: (...given: unknown[]) => (runtime.isInProcess() ? replacement : real)(...given),
    });
  };
  for (const name of BY_PATH) inProcess(promises, name, (...given) => runtime.inTurn(() => syncCall(name)(...given)));
  inProcess(promises, 'open', (...given) => runtime.inTurn(() => handleOf(runtime, open(...given), close)));
  // Read and write streams use these.
  const withCallback = {
    open,
    close,
    read: syncCall('read'),
    write: syncCall('write'),
    writev: syncCall('writev'),
    fsync,
  };
  for (const [name, work] of Object.entries<AnyFunction>(withCallback))
    inProcess(fs, name, (...given) => {
      const done = given.pop() as AnyFunction;
      runtime.after(0, () => done(...errorFirst(() => work(...given)), given[1]));
    });
}

function syncCall(name: string): AnyFunction {
  return functionOf(fs, `${name}Sync`);
}

function errorFirst(work: () => unknown): [error: unknown, result: unknown] {
  try {
    return [null, work()];
  } catch (error) {
    return [error, undefined];
  }
}

function fsync(): void {}

/** The part of a FileHandle that the engine uses. */
function handleOf({ inTurn }: Runtime, fd: number, close: (fd: number) => void) {
  const call =
    (name: string) =>
    (...given: unknown[]) =>
      inTurn(() => syncCall(name)(fd, ...given));
  return {
    fd,
    stat: call('fstat'),
    chmod: call('fchmod'),
    truncate: call('ftruncate'),
    readFile: call('readFile'),
    writeFile: call('writeFile'),
    appendFile: call('appendFile'),
    read: async (...given: unknown[]) => ({ bytesRead: await call('read')(...given), buffer: given[0] }),
    write: async (...given: unknown[]) => ({ bytesWritten: await call('write')(...given), buffer: given[0] }),
    sync: () => inTurn(fsync),
    datasync: () => inTurn(fsync),
    close: () => inTurn(() => close(fd)),
    [Symbol.asyncDispose]: () => inTurn(() => close(fd)),
  };
}
