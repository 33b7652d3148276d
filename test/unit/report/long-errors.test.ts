import { describe, expect, test } from 'vitest';
import { createFinding } from '../../../src/base/findings/finding.ts';
import { findPermanentStartFailure } from '../../../src/base/kube/pod-start.ts';
import { rejectWithFindings } from '../../../src/base/model/rejection.ts';
import { shortenMessage } from '../../../src/base/util/shorten.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildReleaseNotification } from '../../../src/report/notification/notification.ts';
import { rolledBackRollout } from '../../fakes/report-fixtures.ts';

const image = `123456789012.dkr.ecr.eu-central-1.amazonaws.com/acme/checkout:${'f3a91c2b'.repeat(5)}`;
const message = `rpc error: code = NotFound desc = failed to pull and unpack image "${image}": failed to resolve reference "${image}": ${image}: not found`;
const CONDENSED_ERROR = 'ErrImagePull: not found';
const containerStatuses = [{ name: 'app', image, state: { waiting: { reason: 'ErrImagePull', message } } }];
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'checkout-canary-1' }, status: { containerStatuses } };
const text = `The canary cannot start: ${findPermanentStartFailure([pod])}`;
const { plan } = rolledBackRollout;
const rollout = {
  ...rolledBackRollout,
  plan: { ...plan, target: { ...plan.target, images: [{ container: 'app', image }] } },
  reason: { code: 'canary-not-ready', text, metric: null },
} as const;

describe('a long error', () => {
  test.each([
    ['a rollback', rollout],
    ['a rollback of several Deployments', { ...rollout, members: [rollout] }],
  ])('of %s leaves its cause in the headline, and appears whole once', (_, reported) => {
    const comment = renderPullRequestComment(
      { kind: 'finished', rollout: reported },
      { now: 0, journal: [], pods: [], showsPodLogs: false },
    );
    const [headline = ''] = comment.split('\n');

    expect(headline).toContain('does not exist');
    expect(headline.length).toBeLessThan(180);
    expect(comment.split(CONDENSED_ERROR)).toHaveLength(2);
  });

  test('is in the body of a chat message, and not in its headline', () => {
    const notification = buildReleaseNotification({ kind: 'finished', rollout }, plan.run, 0);

    expect(JSON.stringify(notification?.headline)).not.toContain(CONDENSED_ERROR);
    expect(JSON.stringify(notification?.blocks)).toContain(CONDENSED_ERROR);
  });

  test.each([
    ['before an open bracket', `The analysis had no data (errors: ${'x '.repeat(60)})`, 'The analysis had no data'],
    ['at a word if it has no clauses', 'word '.repeat(40), `${'word '.repeat(19)}word…`],
    ['anywhere if it has no words', 'x'.repeat(400), `${'x'.repeat(100)}…`],
  ])('is cut %s', (_, long, short) => {
    expect(shortenMessage(long)).toBe(short);
  });
});

test('a long pre-flight error is shortened in the headline, and appears whole once', () => {
  const rejection = rejectWithFindings([createFinding('rbac-missing', { where: '', message: text })], null);

  const comment = renderPullRequestComment(rejection, { now: 0, journal: [], pods: [], showsPodLogs: false });

  expect(comment.indexOf('\n')).toBeLessThan(180);
  expect(comment.split(CONDENSED_ERROR)).toHaveLength(2);
});
