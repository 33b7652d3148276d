// Checks that no credential, no value of a Secret and no planted password is in a text that the product wrote.
import { getObjectKey, hasWriteTo } from './cluster-state.ts';
import { PLANTED_PASSWORD } from './planted-secret.ts';
import type { RecordedObject, WorldRecord } from './record.ts';

/** A shorter value of a Secret could be an ordinary word. */
const MIN_SECRET_LENGTH = 12;

/** The start of the password is enough, because a message may be cut before it is masked. */
const PLANTED_PASSWORD_START = PLANTED_PASSWORD.slice(0, 10);

/** A token Secret, which every ServiceAccount has before Kubernetes 1.24, also holds the name of its namespace. */
const listEncodedValues = (secret: RecordedObject): readonly string[] => {
  const { type, data = {} } = secret as { type?: string; data?: Record<string, string> };
  return type === 'kubernetes.io/service-account-token' ? [data['token'] ?? ''] : Object.values(data);
};

const listSecretValues = ({ objects }: WorldRecord): readonly string[] =>
  objects
    .filter(({ object }) => object.kind === 'Secret')
    .flatMap(({ object }) => listEncodedValues(object))
    .flatMap((encoded) => [encoded, Buffer.from(encoded, 'base64').toString()])
    .filter((value) => value.length >= MIN_SECRET_LENGTH);

/** In an object that the test has written, only the product's own annotations are the product's text. */
const formatWrittenPart = ({ foreignWrites }: WorldRecord, object: RecordedObject): string => {
  const isCreatedByProduct = /^(Event|ConfigMap)$/.test(object.kind) && !hasWriteTo(foreignWrites, object, 0, Infinity);
  if (isCreatedByProduct) return JSON.stringify(object);
  const annotations = Object.entries(object.metadata.annotations ?? {});
  return JSON.stringify(annotations.filter(([key]) => key.startsWith('canary-rollout.github.io/')));
};

const listWrittenTexts = (record: WorldRecord): WorldRecord['published'] => [
  ...record.runs.map(({ unmaskedText }, index) => ({ where: `the output of run ${index + 1}`, text: unmaskedText })),
  ...record.published,
  ...record.objects
    .filter(({ object }) => !['Secret', 'Pod', 'ReplicaSet'].includes(object.kind))
    .map(({ object }) => ({ where: getObjectKey(object), text: formatWrittenPart(record, object) })),
];

export const checkSecrets = (record: WorldRecord): readonly string[] => {
  const secrets = new Set([PLANTED_PASSWORD_START, ...record.credentials, ...listSecretValues(record)]);
  const faults = new Map<string, string>();
  for (const { where, text } of listWrittenTexts(record)) {
    for (const secret of secrets) {
      const index = text.indexOf(secret);
      if (index >= 0)
        faults.set(where, `${where} has "${text.slice(Math.max(0, index - 100), index + secret.length)}"`);
    }
  }
  return [...faults.values()];
};
