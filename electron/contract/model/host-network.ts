/** The addresses that a host's nodes use, where they differ from its SSH address. Usually none is set. */
import * as z from 'zod';
import { isWildcardAddress, type NodeAddresses } from '../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { hostAddressSchema as nodeAddressSchema } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { addressSchema, addressInputSchema } from '../basics/address.ts';

export const hostNetworkSchema = z.object({
  peerAddress: addressSchema.optional(),
  clientAddress: addressSchema.optional(),
  listenPeer: addressSchema.optional(),
  listenClient: addressSchema.optional(),
});
export type HostNetwork = z.infer<typeof hostNetworkSchema>;
export type HostNetworkField = keyof HostNetwork;
export const hostNetworkFields = hostNetworkSchema.keyof().options;

const listenSchema = addressInputSchema
  .refine((text) => nodeAddressSchema.safeParse(text).success, 'specify one host name or IP address')
  .refine(
    (text) => !text.includes(':') || URL.canParse(`http://[${text}]`),
    'specify a valid IPv6 address without a zone',
  );
const advertisedSchema = listenSchema.refine(
  (text) => !isWildcardAddress(text),
  'that address can only be used for listening, not for connecting',
);

/** For typed input. */
export const hostNetworkInputSchema = z.object({
  peerAddress: advertisedSchema.optional(),
  clientAddress: advertisedSchema.optional(),
  listenPeer: listenSchema.optional(),
  listenClient: listenSchema.optional(),
});

const shape = hostNetworkInputSchema.shape;
/** An absent field stays as it is, and null removes it. */
export const hostNetworkChangeSchema = z.object({
  peerAddress: shape.peerAddress.nullish(),
  clientAddress: shape.clientAddress.nullish(),
  listenPeer: shape.listenPeer.nullish(),
  listenClient: shape.listenClient.nullish(),
});
export type HostNetworkChange = z.infer<typeof hostNetworkChangeSchema>;

/** `standard`: the default that applies while the field is absent. */
export const hostNetworkFieldTexts: Readonly<
  Record<HostNetworkField, Record<'label' | 'meaning' | 'standard', string>>
> = {
  peerAddress: { label: 'Peer address', meaning: 'where peers reach the node', standard: 'the SSH address' },
  clientAddress: { label: 'Client address', meaning: 'where clients reach the node', standard: 'the peer address' },
  listenPeer: {
    label: 'Listen for peers',
    meaning: 'where the node listens for peers, or 0.0.0.0 or :: for all interfaces',
    standard: 'the peer address',
  },
  listenClient: {
    label: 'Listen for clients',
    meaning: 'where the node listens for clients, or 0.0.0.0 or :: for all interfaces',
    standard: 'the client address if one is set, otherwise the listen address for peers',
  },
};

/** Only the fields that are set. */
export function hostNetworkOf(from: HostNetworkChange): HostNetwork {
  return Object.fromEntries(hostNetworkFields.flatMap((field) => (from[field] == null ? [] : [[field, from[field]]])));
}

export function hasNetworkOverrides(host: HostNetwork): boolean {
  return hostNetworkFields.some((field) => host[field] !== undefined);
}

/** The addresses that a node gets on this host. */
export function nodeAddressesOf(host: HostNetwork & { readonly address: string }): NodeAddresses {
  const { peerAddress = host.address, ...others } = hostNetworkOf(host);
  return { address: peerAddress, ...others };
}
