import { expect, it, onTestFinished, vi } from 'vitest';
import { runMaintenanceCommand } from './command.ts';

it.each([
  [[], 'Specify enter or exit.'],
  [['enter', '--force'], 'enter does not take --force.'],
  [['enter', '--for', 'long'], '--for: specify a whole number and a unit, such as 90s, 30m or 2h.'],
])('the maintenance command refuses the arguments %j with the reason and its usage', async (argv, said) => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  expect(await runMaintenanceCommand(argv)).toBe(2);
  expect(write).toHaveBeenCalledWith(expect.stringContaining(`${said}\nusage:`));
});
