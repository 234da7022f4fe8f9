import { expect, test } from 'vitest';
import { memoryWaitTotalMs, cgroupShortageOf } from './cgroup-pressure.ts';

const pressure = (percent: number, totalUs = 0) =>
  `some avg10=${percent}.00 avg60=0.00 avg300=0.00 total=${totalUs}\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n`;

test.for(['/sys/fs/cgroup', '/sys/fs/cgroup/unified'])("a unit's cgroup pressure is read from %s", (mount) => {
  const host = (cpu: number, memory: number) => (path: string) =>
    path.startsWith('/proc/')
      ? '4:memory:/other\n0::/system.slice/node.service\n'
      : ({
          [`${mount}/system.slice/memory.pressure`]: pressure(99, 7_000_000),
          [`${mount}/system.slice/node.service/memory.pressure`]: pressure(memory),
          [`${mount}/system.slice/node.service/cpu.pressure`]: pressure(cpu),
        }[path] ?? '');
  expect([host(30, 1), host(90, 1), host(90, 50)].map((read) => cgroupShortageOf(7, read))).toEqual([
    undefined,
    'cpu',
    'memory',
  ]);
  const stopped = (path: string) => (path === '/proc/7/status' ? 'State:\tT (stopped)\n' : host(90, 50)(path));
  expect(cgroupShortageOf(7, stopped)).toBeUndefined();
  expect(memoryWaitTotalMs(host(0, 0))).toBe(7000);
});

test('no CPU, memory or I/O shortage is reported on a kernel without pressure stall information', () => {
  const read = (path: string) => (path.startsWith('/proc/') ? '0::/\n' : '');
  expect([cgroupShortageOf(7, read), memoryWaitTotalMs(read)]).toEqual([undefined, null]);
});
