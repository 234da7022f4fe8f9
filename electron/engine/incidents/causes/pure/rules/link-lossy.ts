/** Heartbeats were lost, or repeatedly delayed as by TCP retransmissions. */
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import {
  checkLinks,
  hasCuts,
  hasFlaws,
  interruptions,
  type LinkEpisode,
  longestSilenceMs,
  placeOf,
  reportsIn,
  signOfInterruption,
} from '../links.ts';
import { during, lengthOf, periodOf } from '../periods.ts';
import { signOnHost } from '../signs.ts';
import { total } from '../statistics.ts';
import { duration } from '../words.ts';

const LASTING_MS = 2500;
const LEAST_LOST = 3;

const lostOn = ({ parts }: LinkEpisode) => total(parts, ({ lostHeartbeats }) => lostHeartbeats);
const resentOn = (link: LinkEpisode) =>
  total(during(link.sender.samples, link), ({ tcpRetransmits }) => tcpRetransmits);
const isLossy = (link: LinkEpisode) =>
  lostOn(link) >= LEAST_LOST || (lengthOf(link) >= LASTING_MS && resentOn(link) >= LEAST_LOST);

/** TCP sends lost packets again, so their share is unknown unless heartbeats were lost for good. */
function lossOn(links: readonly LinkEpisode[]): { lossRatio?: number } {
  const lost = total(links, lostOn);
  const arrived = total(links, ({ parts }) => total(parts, ({ heartbeats }) => heartbeats));
  return lost < LEAST_LOST ? {} : { lossRatio: lost / (lost + arrived) };
}

export const linkLossy: Cause = {
  title: 'Link lossy',
  brief: (nodes) => `lossy network at ${nodes}`,
  find: (facts) =>
    interruptions(facts)
      .filter(({ cut, stuck, parts }) => cut.length + stuck.length === 0 && parts.some(isLossy))
      .map((group) => {
        const { nodes, words } = placeOf(group.parts);
        const evidence = group.parts.map((link) => {
          const { sender, receiver } = link;
          const missed = `${receiver.name} waited up to ${duration(longestSilenceMs(link))} for heartbeats from ${sender.name} and missed ${lostOn(link)}`;
          return inChart(
            link,
            nodeSeries([sender, receiver], 'slowestPeerMs'),
            `${missed}; ${sender.hostName} retransmitted ${resentOn(link)} TCP segments.`,
          );
        });
        return {
          ...periodOf(group),
          nodes,
          strength: lossOn(group.parts),
          text: `${words} lost packets`,
          advice: checkLinks(
            facts,
            'Check for errors and drops on the interfaces (ip -s link) and on the switches between the hosts, and for traffic that saturates the link. If only the leader is affected, fail over to another node.',
          ),
          evidence,
          symptomOf: ['cpuStarved', 'packetsCorrupted'],
        };
      }),
  isFoundAsAnother: (facts) => hasFlaws(facts) || hasCuts(facts),
  sign: (facts) => signOfInterruption(facts) ?? signOnHost(facts, ['network']),
  against: (facts) => (reportsIn(facts).length === 0 ? null : 'No working link repeatedly lost or delayed heartbeats.'),
};
