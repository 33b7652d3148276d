import type { WatchdogSpec } from '../../base/model/spec.ts';
import { findImageProblem } from '../hints/image.ts';
import {
  type ConfigReader,
  getScalarInput,
  locateInput,
  readDurationInput,
  rejectInputIfSet,
} from '../reader/fields.ts';
import { readObjectNameInput } from '../reader/object-names.ts';
import { quoteUserValue } from '../text/words.ts';

const DIGEST_SUFFIX = /@sha256:[0-9a-f]{64}$/;

/**
 * The watchdog Job runs with the user's RBAC permissions, so its image must be pinned by digest. A tag can be moved to
 * another image.
 */
const findUnpinnedImageProblem = (image: string): string | null =>
  findImageProblem(image) ??
  (DIGEST_SUFFIX.test(image)
    ? null
    : `${quoteUserValue(image)} must be pinned by digest. Use \`${(image.split('@')[0] ?? '').slice(0, 60)}@sha256:…\` with all 64 hex digits`);

/** Returns null if no watchdog is configured, or if its ServiceAccount is missing or invalid, which is reported. */
export const readWatchdogSpec = (reader: ConfigReader): WatchdogSpec | null => {
  const imageTree = getScalarInput(reader, 'watchdog-image');
  const serviceAccount = readObjectNameInput(reader, 'watchdog-service-account', 'subdomain');
  const afterMs = readDurationInput(reader, 'watchdog-after');
  if (imageTree === null) {
    rejectWatchdogInputsWithoutImage(reader);
    return null;
  }
  const image = imageTree.text.trim();
  const imageError = findUnpinnedImageProblem(image);
  if (imageError !== null) reader.report(imageTree.place, imageError);
  if (reader.getInput('watchdog-service-account') === null)
    reader.report(
      locateInput(reader, 'watchdog-service-account'),
      '`watchdog-service-account` is missing. The watchdog Job needs a ServiceAccount with the Role that the `plan` command prints',
    );
  return serviceAccount === null ? null : { image, serviceAccount, afterMs };
};

const rejectWatchdogInputsWithoutImage = (reader: ConfigReader): void => {
  for (const name of ['watchdog-service-account', 'watchdog-after'] as const)
    rejectInputIfSet(reader, name, 'This input requires `watchdog-image`');
};
