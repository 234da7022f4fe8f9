/** The form for a host's name, address and login, and its validation. */
import { givenAddressSchema } from '../../../electron/contract/address.ts';
import type { HostChange } from '../../../electron/contract/host-change.ts';
import { type NetworkChange, networkFields, networkOf } from '../../../electron/contract/host-network.ts';
import type { HostAuth } from '../../../electron/contract/login.ts';
import type { HostView, NewHost } from '../../../electron/contract/model.ts';
import { nameProblem, portProblem } from '../field-problems.ts';
import { blankNetwork, networkProblem } from './network-fields.tsx';
import { viaProblem } from './way-fields.tsx';

const blank = {
  name: '',
  address: '',
  port: '22',
  user: '',
  auth: 'default',
  keyPath: '',
  transport: 'builtin',
  via: '',
  ...blankNetwork,
};
export type LoginForm = typeof blank;
export const blankLogin: LoginForm = blank;

export function loginFormOf(host: HostView): LoginForm {
  const { name, address, port, user, auth, transport, via } = host;
  const network = Object.fromEntries(networkFields.map((field) => [field, host[field] ?? '']));
  const keyPath = auth.kind === 'key' ? auth.path : '';
  return {
    ...blank,
    ...network,
    name,
    address,
    port: String(port),
    user,
    auth: auth.kind,
    keyPath,
    transport,
    via: via ?? '',
  };
}

/** null: valid or empty. */
export function addressProblem(address: string): string | null {
  if (address.trim() === '') return null;
  return givenAddressSchema.safeParse(address).error?.issues[0]?.message ?? null;
}

/** null: a field is missing or invalid. */
export function loginOf(form: LoginForm): (NewHost & { via: string | null }) | null {
  const { name, user, port } = form;
  const address = form.address.trim();
  const problems = [
    nameProblem(name),
    addressProblem(address),
    portProblem(port),
    viaProblem(form.via),
    ...networkFields.map((field) => networkProblem(field, form[field])),
  ];
  const needed = [name, address, user, port, form.auth === 'key' ? form.keyPath : 'none'];
  const isWhole = needed.every((field) => field !== '');
  if (!isWhole || problems.some((problem) => problem !== null)) return null;
  const transport = form.transport === 'openssh' ? 'openssh' : 'builtin';
  const via = form.via.trim() === '' ? null : form.via.trim();
  const network = networkOf(networkIn(form));
  return { name, address, port: Number(port), user, auth: authOf(form), transport, via, ...network };
}

/** The changed fields. null: nothing has changed, or a field is missing or invalid. */
export function changeOf(host: HostView, form: LoginForm): HostChange | null {
  const login = loginOf(form);
  if (login === null) return null;
  const changed = Object.entries({ ...login, ...networkIn(form) }).filter(
    ([field, value]) => JSON.stringify(value) !== JSON.stringify(host[field as keyof typeof login] ?? null),
  );
  return changed.length === 0 ? null : { hostId: host.hostId, ...Object.fromEntries(changed) };
}

function networkIn(form: LoginForm): NetworkChange {
  return Object.fromEntries(networkFields.map((field) => [field, form[field].trim() || null]));
}

function authOf(form: LoginForm): HostAuth {
  if (form.auth === 'key') return { kind: 'key', path: form.keyPath };
  if (form.auth === 'agent') return { kind: 'agent' };
  return form.auth === 'password' ? { kind: 'password' } : { kind: 'default' };
}
