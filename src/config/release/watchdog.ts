import { atInput } from '../../findings/position.ts';
import type { WatchdogSpec } from '../../rollout/model/spec.ts';
import type { Ms } from '../../util/units.ts';
import { imageProblem } from '../hints/image.ts';
import { durationOf, nameOf, type Reading, scalarOf } from '../text/fields.ts';
import { quote } from '../text/words.ts';

const AFTER_DEFAULT_MS: Ms = 60_000;
/**
 * The lease is renewed every 10 s and lasts 30 s: who acts sooner returns the traffic of a run that still holds the
 * lock and merely had one or two renewals fail.
 */
const SHORTEST_AFTER_MS: Ms = 30_000;
const DIGEST = /@sha256:[0-9a-f]{64}$/;

/** The Job runs with the user's RBAC permissions, so it needs an immutable image. A tag can be moved. */
const pinProblem = (image: string): string | null =>
  imageProblem(image) ??
  (DIGEST.test(image)
    ? null
    : `${quote(image)} must be pinned by digest. Use \`${(image.split('@')[0] ?? '').slice(0, 60)}@sha256:…\` with all 64 hex digits`);

/** null: not configured, or already reported. */
export const readWatchdog = (reading: Reading): WatchdogSpec | null => {
  const imageTree = scalarOf(reading, 'watchdog-image');
  const serviceAccount = nameOf(reading, 'watchdog-service-account', 'subdomain');
  const afterMs = durationOf(reading, 'watchdog-after', AFTER_DEFAULT_MS, SHORTEST_AFTER_MS);
  const image = imageTree?.text.trim() ?? null;
  if (imageTree === null || image === null) {
    reportLonely(reading);
    return null;
  }
  const wrong = pinProblem(image);
  if (wrong !== null) reading.report(imageTree.place, wrong);
  if (reading.given('watchdog-service-account') === null)
    reading.report(
      atInput('watchdog-service-account'),
      '`watchdog-service-account` is missing. The watchdog Job needs a ServiceAccount with the Role that `command: plan` prints',
    );
  return serviceAccount === null ? null : { image, serviceAccount, afterMs };
};

const reportLonely = (reading: Reading): void => {
  for (const name of ['watchdog-service-account', 'watchdog-after']) {
    const given = reading.given(name);
    if (given !== null) reading.report(given.tree.place, 'This input requires `watchdog-image`');
  }
};
