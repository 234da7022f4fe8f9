/** Thrown by the generated codecs (contract/etcd/generate.sh) for a message that is nested too deeply. */
export class NestingError extends Error {
  override readonly name = 'NestingError';
}
