/** Thrown by the generated codecs (generate.sh) for a message that is nested too deeply. Only transactions can be. */
export class NestingError extends Error {
  override readonly name = 'NestingError';
}
