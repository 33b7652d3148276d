/** https://github.com/PagerDuty/developer-docs, docs/events-API-v2/03-Change-Events.md at a88d539 */

import type { Receiver } from '../ports/receiver.ts';
import { cut } from '../report/escape.ts';
import { type Facts, isEnd, pathOf, type ReleaseEvent } from '../rollout/model/notification.ts';

const LONGEST_SUMMARY = 1_024;

const changeOf = (facts: Facts, event: ReleaseEvent): object => {
  const { id, fromImages, toImages, repository, commit, environment, reason, runUrl } = facts;
  const details = { rollout: id, status: event.kind, fromImages, toImages, repository, commit, environment };
  return {
    payload: {
      summary: cut(event.text, LONGEST_SUMMARY),
      source: pathOf(facts),
      timestamp: new Date(event.at).toISOString(),
      custom_details: isEnd(event) ? { ...details, reason } : details,
    },
    links: runUrl === null ? [] : [{ href: runUrl, text: 'Workflow run' }],
  };
};

export const pagerDuty: Receiver = {
  name: 'pagerduty',
  title: 'PagerDuty',
  advice: 'Check that `pagerduty-key` is the integration key of a service, and that `pagerduty-url` matches its region',
  open: ({ values: { 'pagerduty-key': key, 'pagerduty-url': address = 'https://events.pagerduty.com' } }) => {
    if (key === undefined) return null;
    // Its page shows the address for alerts beside that for changes.
    const url = `${address.replace(/(?:\/v2(?:\/change)?\/enqueue)?\/*$/, '')}/v2/change/enqueue`;
    return async ({ facts, moments }, outbox) => {
      for (const event of moments.filter((one) => one.kind === 'started' || isEnd(one)))
        await outbox.once(event.key, () => outbox.post(url, { routing_key: key, ...changeOf(facts, event) }));
    };
  },
};
