/**
 * Sends PagerDuty change events. See docs/events-API-v2/03-Change-Events.md at a88d539 in
 * https://github.com/PagerDuty/developer-docs
 */

import {
  formatQualifiedDeploymentName,
  isFinalOrHaltedEvent,
  type ReleaseEvent,
  type ReleaseFacts,
} from '../../base/model/notification.ts';
import type { NotificationTarget } from '../../base/ports/notification-target.ts';
import { DEFAULT_PAGERDUTY_URL } from '../../config/inputs/notifier-inputs.ts';
import { truncateWithEllipsis } from '../../report/escape.ts';

const MAX_SUMMARY_LENGTH = 1_024;

const buildPagerDutyChangeEvent = (facts: ReleaseFacts, event: ReleaseEvent): object => {
  const { id, fromImages, toImages, repository, commit, environment, reason, runUrl } = facts;
  const details = { rollout: id, status: event.kind, fromImages, toImages, repository, commit, environment };
  return {
    payload: {
      summary: truncateWithEllipsis(event.text, MAX_SUMMARY_LENGTH),
      source: formatQualifiedDeploymentName(facts),
      timestamp: new Date(event.at).toISOString(),
      custom_details: isFinalOrHaltedEvent(event) ? { ...details, reason } : details,
    },
    links: runUrl === null ? [] : [{ href: runUrl, text: 'Workflow run' }],
  };
};

export const pagerDutyTarget: NotificationTarget = {
  name: 'pagerduty',
  title: 'PagerDuty',
  advice: 'Check that `pagerduty-key` is the integration key of a service, and that `pagerduty-url` matches its region',
  open: ({ values: { 'pagerduty-key': key, 'pagerduty-url': address = DEFAULT_PAGERDUTY_URL } }) => {
    if (key === undefined) return null;
    // PagerDuty's integration page shows the URL for alerts next to the URL for change events, so either is accepted.
    const url = `${address.replace(/(?:\/v2(?:\/change)?\/enqueue)?\/*$/, '')}/v2/change/enqueue`;
    return async ({ facts, events }, outbox) => {
      for (const event of events.filter((moment) => moment.kind === 'started' || isFinalOrHaltedEvent(moment)))
        await outbox.sendOnce(event.key, () =>
          outbox.post(url, { routing_key: key, ...buildPagerDutyChangeEvent(facts, event) }),
        );
    };
  },
};
