/** What to do about each cause of a message that was not delivered. The command line adds its options. */
import type { DeliveryFailureCause } from '../../cluster-node/shared/contract/services/alerts.ts';

const again = (how: string) => `Remove the receiver, and add it again with ${how}.`;
const CHECK = 'Check the receiver and the network path to it, then test the receiver.';
const NO_ROUTE =
  "Check the receiver's address and the host's network. If outbound HTTP must go through a proxy, set the cluster's proxy.";

const advice: Readonly<Record<DeliveryFailureCause, string>> = {
  unknownName: NO_ROUTE,
  unreachable: NO_ROUTE,
  refused: 'Check that the receiver is running and listening on this port.',
  silent: CHECK,
  closed: CHECK,
  unknown: CHECK,
  waiting: 'The node continues to wait, and the status shows a failure. A mail server on port 465 needs smtps://.',
  untrusted: again('the CA that signed its certificate'),
  wrongName: again('a name that is in its certificate'),
  expired: "Renew the receiver's certificate, or correct the host's clock.",
  notTls: again('the scheme and the port that its server uses'),
  token: again('a token that it accepts'),
  wrongUrl: again('its exact URL, because nodes do not follow redirects'),
  wrongFormat: again('the format of its chat tool'),
  mailLogin: again('a user and a password that the server accepts'),
  mailAddresses: 'Check the recipients, and that the server relays for this sender and host.',
  proxyUnreachable: "Check that the proxy is running, or correct it in the cluster's settings.",
  proxyLogin: "Set the proxy's user and password in the cluster's settings.",
  proxyRefused:
    "Check that the proxy allows and can reach the receiver, or add the receiver to the proxy's exceptions.",
};

export function alertDeliveryAdvice(cause: DeliveryFailureCause = 'unknown'): string {
  return advice[cause];
}
