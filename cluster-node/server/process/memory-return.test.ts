import { expect, test } from 'vitest';
import { MemoryReleaser } from './memory-return.ts';

/** Returns a function that lets time pass, and tells what the process was asked meanwhile. Sizes are in MiB. */
function node() {
  const now = { ms: 0, cpuMs: 0, resident: 0 };
  const asked: string[] = [];
  const memory = new MemoryReleaser({
    residentBytes: () => now.resident * 2 ** 20,
    cpuMs: () => now.cpuMs,
    collect: () => asked.push('collect'),
    setSaving: (isSaving) => asked.push(isSaving ? 'save' : 'speed'),
  });
  return (seconds: number, { store, resident, load }: { store: number; resident: number; load: number }) => {
    for (let second = 0; second < seconds; second++) {
      Object.assign(now, { ms: now.ms + 1000, cpuMs: now.cpuMs + load * 1000, resident });
      memory.poll(store * 2 ** 20, now.ms);
    }
    return asked.splice(0);
  };
}

test('a busy node runs one garbage collection when its key-value store has shrunk, and does not shrink its V8 heap', () => {
  const pass = node();
  expect(pass(60, { store: 600, resident: 900, load: 1 })).toEqual([]);
  expect(pass(60, { store: 595, resident: 900, load: 1 })).toEqual([]);
  expect(pass(60, { store: 300, resident: 900, load: 1 })).toEqual(['collect']);
});

test('an idle node with little resident memory does not shrink its heap', () => {
  expect(node()(600, { store: 0, resident: 170, load: 0 })).toEqual([]);
});

test('an idle node tries once to shrink a large heap, and stops when work arrives', () => {
  const pass = node();
  expect(pass(60, { store: 600, resident: 710, load: 0 })).toEqual([]);
  expect(pass(600, { store: 600, resident: 800, load: 0 })).toEqual(['save', 'collect', 'speed']);
  expect(pass(2, { store: 600, resident: 900, load: 0 })).toEqual(['save', 'collect']);
  expect(pass(2, { store: 600, resident: 900, load: 1 })).toEqual(['speed']);
});
