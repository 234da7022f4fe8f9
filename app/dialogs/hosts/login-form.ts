/** The form for a host's name, address and login, and its validation. */
import { addressInputSchema } from '../../../electron/contract/basics/address.ts';
import type { HostChange } from '../../../electron/contract/changes/host-change.ts';
import {
  hostNetworkInputSchema,
  type HostNetworkChange,
  hostNetworkFields,
  hostNetworkOf,
} from '../../../electron/contract/model/host-network.ts';
import { jumpHostsInputSchema, type HostAuth } from '../../../electron/contract/model/login.ts';
import type { HostView, NewHost } from '../../../electron/contract/model/model.ts';
import { type RejectField } from '../../ui/use-form.ts';
import { nameFieldProblem, portFieldProblem } from '../field-problems.ts';

/** An empty field means its default. */
export const blankHostNetworkForm = { peerAddress: '', clientAddress: '', listenPeer: '', listenClient: '' };
export const blankHostLoginForm = {
  name: '',
  address: '',
  port: '22',
  user: '',
  auth: 'default',
  keyPath: '',
  transport: 'builtin',
  via: '',
  ...blankHostNetworkForm,
};
export type HostLoginForm = typeof blankHostLoginForm;

export function hostLoginFormOf(host: HostView): HostLoginForm {
  const { name, address, port, user, auth, transport, via } = host;
  const network = Object.fromEntries(hostNetworkFields.map((field) => [field, host[field] ?? '']));
  const keyPath = auth.kind === 'key' ? auth.path : '';
  return {
    ...blankHostLoginForm,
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

const schemas = { ...hostNetworkInputSchema.shape, address: addressInputSchema, via: jumpHostsInputSchema };

/** null: a field is missing. */
export function newHostFromForm(
  form: HostLoginForm,
  reject: RejectField<HostLoginForm>,
): (NewHost & { via: string | null }) | null {
  const { name, address, user, port } = form;
  reject('name', nameFieldProblem(name));
  reject('port', portFieldProblem(port));
  for (const field of ['address', 'via', ...hostNetworkFields] as const)
    if (form[field] !== '') reject(field, schemas[field].safeParse(form[field]).error?.issues[0]?.message);
  const needed = [name, address, user, port, form.auth === 'key' ? form.keyPath : 'none'];
  if (needed.includes('')) return null;
  const transport = form.transport === 'openssh' ? 'openssh' : 'builtin';
  const via = form.via || null;
  const network = hostNetworkOf(networkIn(form));
  return { name, address, port: Number(port), user, auth: authOf(form), transport, via, ...network };
}

/** The changed fields. null: nothing has changed, or a field is missing. */
export function hostChangeFromForm(
  host: HostView,
  form: HostLoginForm,
  reject: RejectField<HostLoginForm>,
): HostChange | null {
  const login = newHostFromForm(form, reject);
  if (login === null) return null;
  const changed = Object.entries({ ...login, ...networkIn(form) }).filter(
    ([field, value]) => JSON.stringify(value) !== JSON.stringify(host[field as keyof typeof login] ?? null),
  );
  return changed.length === 0 ? null : { hostId: host.hostId, ...Object.fromEntries(changed) };
}

function networkIn(form: HostLoginForm): HostNetworkChange {
  return Object.fromEntries(hostNetworkFields.map((field) => [field, form[field] || null]));
}

function authOf(form: HostLoginForm): HostAuth {
  if (form.auth === 'key') return { kind: 'key', path: form.keyPath };
  if (form.auth === 'agent') return { kind: 'agent' };
  return form.auth === 'password' ? { kind: 'password' } : { kind: 'default' };
}
