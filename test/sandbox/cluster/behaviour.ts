import { createHash } from 'node:crypto';
import { parseDurationMs } from './context.ts';

/**
 * A pod's behaviour, set by its image tag and its annotations. The e2e stack's pod farm uses the same tags and
 * annotations.
 */
export interface SandboxPodBehaviour {
  readonly version: string;
  /**
   * The share of requests that fail with 500. It is 0.5 for the tag `bad` and 0.05 for `bad5`. The annotation
   * `farm/error-rate` overrides it.
   */
  readonly errorRate: number;
  /**
   * The latency is 300 ms for the tag `slow`, 80 ms for `slow80`, and otherwise 2 ms. The annotation `farm/latency-ms`
   * overrides it.
   */
  readonly latencyMs: number;
  /** The latency of the slowest 2% of requests, set by the annotation `farm/latency-p99-ms`. */
  readonly latencyP99Ms: number;
  /**
   * With the tag `crash` the pod never starts, and with `missing` its image cannot be pulled. With the annotation
   * `farm/ready: "false"` it runs, but never becomes ready.
   */
  readonly start: 'ready' | 'crash' | 'missing' | 'never-ready';
  readonly startDelayMs: number | null;
  readonly stopDelayMs: number | null;
}

const parseNumberInTag = (word: string, tag: string, defaultValue: number): number | null => {
  const [match, digits] = new RegExp(`${word}(\\d*)`).exec(tag) ?? [];
  if (match === undefined) return null;
  return digits === undefined || digits === '' ? defaultValue : Number(digits);
};

const getStartBehaviour = (
  tag: string,
  annotations: Readonly<Record<string, string>>,
): SandboxPodBehaviour['start'] => {
  if (tag.includes('crash')) return 'crash';
  if (tag.includes('missing')) return 'missing';
  return annotations['farm/ready'] === 'false' ? 'never-ready' : 'ready';
};

const readDelayAnnotation = (annotations: Readonly<Record<string, string>>, name: string): number | null => {
  const text = annotations[`sandbox/${name}`] ?? annotations[`farm/${name}`];
  return text === undefined ? null : parseDurationMs(text, 0);
};

export const getImageTag = (image: string): string => image.split(/[:@]/).at(-1) ?? image;

export const getPodBehaviour = (
  image: string,
  annotations: Readonly<Record<string, string>> = {},
): SandboxPodBehaviour => {
  const version = getImageTag(image);
  const latencyMs = Number(annotations['farm/latency-ms'] ?? parseNumberInTag('slow', version, 300) ?? 2);
  return {
    version,
    errorRate: Number(annotations['farm/error-rate'] ?? (parseNumberInTag('bad', version, 50) ?? 0) / 100),
    latencyMs,
    latencyP99Ms: Number(annotations['farm/latency-p99-ms'] ?? latencyMs),
    start: getStartBehaviour(version, annotations),
    startDelayMs: readDelayAnnotation(annotations, 'start-delay'),
    stopDelayMs: readDelayAnnotation(annotations, 'stop-delay'),
  };
};

/** Controls how the nodes resolve images. The keys are image names as written in the pod spec. */
export interface NodeImages {
  /** Simulates a tag that was pushed again. The value is hashed to give the tag a different digest. */
  readonly moved: ReadonlyMap<string, string>;
  /**
   * The repository that nodes report for an image. containerd reports the first repository that it knows for a digest.
   */
  readonly named: ReadonlyMap<string, string>;
  /** Images that the registry does not have. */
  readonly gone: ReadonlySet<string>;
}

/** Returns the `imageID` of a container. A tag always resolves to the same digest, unless a test moves the tag. */
export const resolveImageId = (image: string, { moved, named }: NodeImages): string => {
  const repository = named.get(image) ?? image.replace(/(@.*|:[^:/@]+)$/, '');
  const pinnedDigest = /@(sha256:[0-9a-f]{64})$/.exec(image)?.[1];
  const digest =
    pinnedDigest ??
    `sha256:${createHash('sha256')
      .update(moved.get(image) ?? image)
      .digest('hex')}`;
  return `${repository}@${digest}`;
};
