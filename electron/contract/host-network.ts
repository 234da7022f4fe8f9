/** The addresses that a host's nodes use, where they differ from its SSH address. Usually none is set. */
import * as z from 'zod';
import { isWildcard, type NodeAddresses } from '../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { hostAddressSchema as nodeAddressSchema } from '../../cluster-node/shared/contract/cluster/node-config.ts';
import { addressSchema, addressInputSchema } from './address.ts';

export const hostNetworkSchema = z.object({
  peerAddress: addressSchema.optional(),
  clientAddress: addressSchema.optional(),
  listenPeer: addressSchema.optional(),
  listenClient: addressSchema.optional(),
});
export type HostNetwork = z.infer<typeof hostNetworkSchema>;
export type NetworkField = keyof HostNetwork;
export const networkFields = hostNetworkSchema.keyof().options;

const listenSchema = addressInputSchema
  .refine((text) => nodeAddressSchema.safeParse(text).success, 'specify one host name or IP address')
  .refine(
    (text) => !text.includes(':') || URL.canParse(`http://[${text}]`),
    'specify a valid IPv6 address without a zone',
  );
const advertisedSchema = listenSchema.refine(
  (text) => !isWildcard(text),
  'that address can only be used for listening, not for connecting',
);

/** For typed input. */
export const networkInputSchema = z.object({
  peerAddress: advertisedSchema.optional(),
  clientAddress: advertisedSchema.optional(),
  listenPeer: listenSchema.optional(),
  listenClient: listenSchema.optional(),
});

const shape = networkInputSchema.shape;
/** An absent field stays as it is, and null removes it. */
export const networkChangeSchema = z.object({
  peerAddress: shape.peerAddress.nullish(),
  clientAddress: shape.clientAddress.nullish(),
  listenPeer: shape.listenPeer.nullish(),
  listenClient: shape.listenClient.nullish(),
});
export type NetworkChange = z.infer<typeof networkChangeSchema>;

/** `standard`: the default that applies while the field is absent. */
export const networkTexts: Readonly<Record<NetworkField, Record<'label' | 'meaning' | 'standard', string>>> = {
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
export function networkOf(from: NetworkChange): HostNetwork {
  return Object.fromEntries(networkFields.flatMap((field) => (from[field] == null ? [] : [[field, from[field]]])));
}

export function hasOwnNetwork(host: HostNetwork): boolean {
  return networkFields.some((field) => host[field] !== undefined);
}

/** The addresses that a node gets on this host. */
export function nodeAddressesOf(host: HostNetwork & { readonly address: string }): NodeAddresses {
  const { peerAddress = host.address, ...others } = networkOf(host);
  return { address: peerAddress, ...others };
}
