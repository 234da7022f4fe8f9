/** Before a unit test file: measures only its worker. */
import { meterFile } from './meter.ts';

meterFile(() => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
});
