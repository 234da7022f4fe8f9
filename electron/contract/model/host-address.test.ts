import { expect, it } from 'vitest';
import { addressInputSchema } from '../basics/address.ts';
import { jumpHostsInputSchema } from './login.ts';

it.each([
  ['[::1]', '::1'],
  [' 192.0.2.11 ', '192.0.2.11'],
  ['fe80::1%eth0', 'fe80::1%eth0'],
  ['db1.example.net', 'db1.example.net'],
  ['10.0.0.11', '10.0.0.11'],
  ['0xdb.example.net', '0xdb.example.net'],
])('the host address %s is accepted', (written, address) => {
  expect(addressInputSchema.parse(written)).toBe(address);
});

it.each([
  ['ops@db1', /without a user or port/],
  ['db1:2222', /specify the port separately/],
  ['[192.0.2.11]:22', /specify the port separately/],
  ['ssh://db1', /without a user or port/],
  ['010.077.0.15', /use 10\.77\.0\.15 instead/],
  ['10.77.0.08', /use 10\.77\.0\.8 instead/],
  ['0x0a4d000f', /use 10\.77\.0\.15 instead/],
  ['172818447', /use 10\.77\.0\.15 instead/],
  ['10.77.15', /use 10\.77\.0\.15 instead/],
  ['010.77.15', /four numbers from 0 to 255/],
  ['10.77.0.256', /four numbers from 0 to 255/],
])('the host address %s is refused with advice on how to write it', (written, reason) => {
  expect(addressInputSchema.safeParse(written).error?.issues[0]?.message).toMatch(reason);
});

it("a jump host's address is refused if it has an octal number, with the correct form", () => {
  const problemOf = (jumps: string) => jumpHostsInputSchema.safeParse(jumps).error?.issues[0]?.message ?? null;
  expect(['none', 'gate', 'ops@10.77.0.12:22,[::1]:22', '[fe80::10]'].map(problemOf)).toEqual([null, null, null, null]);
  for (const jumps of ['010.77.0.12', 'gate,ops@010.77.0.12:22', 'ssh://ops@010.77.0.12'])
    expect(problemOf(jumps)).toMatch(/use 10\.77\.0\.12 instead/);
});

it('a jump host with a password is refused, and the error does not repeat the password', () => {
  for (const jumps of ['ops:secret@gate', 'first:22,ssh://ops:secret@gate:22'])
    expect(jumpHostsInputSchema.safeParse(jumps).error?.message).toMatch(/^(?!.*secret).*without a password/s);
  expect(jumpHostsInputSchema.safeParse('first:22,ssh://ops@corp@gate:22').success).toBe(true);
});
