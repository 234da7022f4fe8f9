/** Long correctness trials with real clusters and clients. Each is a group of `npm run test:long`. */
import { join } from 'node:path';

const here = (file: string) => join(import.meta.dirname, file);

export const trials = {
  faults: {
    about:
      "etcd's Go client must see a linearizable history and every event through 50 kills, pauses and member changes",
    load: async () => (await import('./faults.ts')).benchFaults,
    file: here('faults.ts'),
  },
  'late-writes': {
    about: "no key of etcd's Go client may return to an older value in 50 partitions and failovers",
    load: async () => (await import('./late-writes.ts')).benchLateWrites,
    file: here('late-writes.ts'),
  },
  'site-lost': {
    about: 'a new console restores an encrypted backup after all hosts are lost; needs SeaweedFS',
    load: async () => (await import('./backups/site-lost.ts')).benchSiteLost,
    file: here('backups/site-lost.ts'),
  },
  moments: {
    about: "twenty point-in-time restores must match a client's record; needs SeaweedFS",
    load: async () => (await import('./backups/moments.ts')).benchMoments,
    file: here('backups/moments.ts'),
  },
  incidents: {
    about: 'scores the explanations of incidents on lab hosts; needs root',
    load: async () => (await import('./incidents/suite.ts')).benchIncidents,
    file: here('incidents/suite.ts'),
  },
  night: {
    about: 'a drive fails with no console running, then the site is lost; needs root and SeaweedFS',
    load: async () => (await import('./night.ts')).benchNight,
    file: here('night.ts'),
  },
  'kv-import': {
    about: 'importing 255 MiB of keys must need less than 400 MB of memory',
    load: async () => (await import('./key-import.ts')).benchKeyImport,
    file: here('key-import.ts'),
  },
  'drill-cost': {
    about: 'a drill of 15 minutes must cost the engine less than 5 % of a core and 300 MB of memory',
    load: async () => (await import('./drill-cost.ts')).benchDrill,
    file: here('drill-cost.ts'),
  },
  patroni: {
    about: "the manual's drill on PostgreSQL under Patroni; needs root",
    load: async () => (await import('./patroni.ts')).benchPatroni,
    file: here('patroni.ts'),
  },
  'power-cycle': {
    about: "a drill cuts a lab host's power with ipmitool; needs root and openipmi",
    load: async () => (await import('./power-cycle/suite.ts')).benchPowerCycle,
    file: here('power-cycle/suite.ts'),
  },
};
