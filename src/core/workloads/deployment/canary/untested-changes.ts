// Compares the pod template that the user's own deploy step gave stable with the one that the canary ran.

import type { ObjectCache } from '../../../../base/kube/objects.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import type { Target } from '../../../../base/model/target.ts';
import { asArray, asRecord, toCanonicalJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import { findVersionDeployment } from './version-objects.ts';

/** The canary has its own form of these fields, because they select pods by their labels. */
const SPREAD_FIELDS = ['affinity', 'topologySpreadConstraints'];
const MAX_LISTED_FIELDS = 10;

/** Maps a name such as `env of container app` to the field's value. Labels and other annotations change no behaviour. */
const readPodSettings = ({ metadata, spec }: UnknownRecord): Map<string, unknown> => {
  const { containers, initContainers, ...podFields } = asRecord(spec);
  const settings = new Map(Object.entries(podFields).filter(([key]) => !SPREAD_FIELDS.includes(key)));
  for (const { name, ...fields } of [...asArray(initContainers), ...asArray(containers)].map(asRecord))
    for (const [key, value] of Object.entries(fields)) settings.set(`${key} of container ${String(name)}`, value);
  // Charts restart their pods for changed config with such an annotation.
  for (const [key, value] of Object.entries(asRecord(asRecord(metadata)['annotations'])))
    if (key.startsWith('checksum/')) settings.set(`annotation ${key}`, value);
  return settings;
};

/** Names the differing fields, but not their values, which may be secret. Returns null if there is none. */
export const describeUntestedChanges = (cache: ObjectCache, target: Target): string | null => {
  const stable = findVersionDeployment(cache, target, 'stable');
  const canary = findVersionDeployment(cache, target, 'canary');
  // A released template is compared as a whole, and the user's own canary Deployment always has its own.
  if (stable === null || canary === null || target.template !== null || target.existingCanary !== null) return null;
  const [deployed, tested] = [readPodSettings(stable.template), readPodSettings(canary.template)];
  const releasedImages = target.images.map(({ container }) => `image of container ${container}`);
  const names = [...new Set([...deployed.keys(), ...tested.keys()])]
    .filter((name) => !releasedImages.includes(name))
    .filter((name) => toCanonicalJson(deployed.get(name) ?? null) !== toCanonicalJson(tested.get(name) ?? null));
  if (names.length === 0) return null;
  const text = names
    .slice(0, MAX_LISTED_FIELDS)
    .map((name) => toSanitizedLine(name))
    .join(', ');
  return names.length > MAX_LISTED_FIELDS ? `${text} and ${names.length - MAX_LISTED_FIELDS} more` : text;
};
