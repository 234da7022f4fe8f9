/** Addresses of hosts: names and IP addresses as people type them. */
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

/** Accepts an IPv6 address in brackets, the form that is used before a port. */
export const addressSchema = stringOf('address')
  .overwrite((text) => text.trim().replace(/^\[(.*)\]$/, '$1'))
  .min(1)
  .max(253);

/** For typed input only, where people add a user or a port by habit. Stored addresses are not checked again. */
export const addressInputSchema = addressSchema
  .regex(/^[^\s@/]+$/, 'specify a host name or an IP address without a user or port')
  // Only an IPv6 address has more than one colon.
  .regex(/^([^:]*|[0-9a-f:.]*:[0-9a-f:.]*:.*)$/i, 'specify the port separately')
  .refine((address) => addressProblem(address) === null, { error: ({ input }) => addressProblem(String(input)) ?? '' });

/**
 * The system's resolver accepts IPv4 spellings that most people read differently: 010 is octal, and 10.1 means
 * 10.0.0.1. Returns what to write instead, or null for a name or an unambiguous address.
 */
export function addressProblem(address: string): string | null {
  const parts = address.split('.');
  if (!parts.every((part) => /^(\d+|0x[\da-f]*)$/i.test(part))) return null;
  const isDecimal = parts.length === 4 && parts.every((part) => /^\d+$/.test(part) && Number(part) <= 255);
  const plain = isDecimal ? parts.map(Number).join('.') : meantBy(parts);
  if (plain === address) return null;
  if (plain === null) return `${address} is not an IPv4 address: use four numbers from 0 to 255, such as 10.0.0.11`;
  const reason = isDecimal
    ? 'numbers with leading zeros are read as octal'
    : 'an IPv4 address has four decimal numbers';
  return `use ${plain} instead of ${address}: ${reason}`;
}

/** The address that hexadecimal or fewer than four numbers stand for. null: ambiguous or invalid. */
function meantBy(parts: readonly string[]): string | null {
  const url = `http://${parts.join('.')}`;
  return parts.some((part) => /^0\d/.test(part)) || !URL.canParse(url) ? null : new URL(url).hostname;
}
