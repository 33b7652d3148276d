/** Sends CloudEvents 1.0 over HTTP in structured mode. The whole event is in the body, so any webhook can read it. */

import { formatQualifiedDeploymentName, type Notification, type ReleaseEvent } from '../../base/model/notification.ts';
import type { NotificationTarget } from '../../base/ports/notification-target.ts';

const buildCloudEvent = (
  { facts }: Notification,
  { key, kind, at, text, needsAttention, step }: ReleaseEvent,
): object => ({
  specversion: '1.0',
  id: `${facts.id}-${key}`,
  source: `/canary-rollout/${encodeURI(formatQualifiedDeploymentName(facts))}`,
  type: `io.github.canary-rollout.${kind}`,
  subject: facts.id,
  time: new Date(at).toISOString(),
  datacontenttype: 'application/json',
  data: { text, needsAttention: needsAttention, step: step ?? null, rollout: facts },
});

export const cloudEventsTarget: NotificationTarget = {
  name: 'events',
  title: 'the events webhook',
  advice: 'Check `events-webhook` and `events-headers`',
  open: ({ values: { 'events-webhook': url }, headers: { 'events-headers': extraHeaders = [] } }) => {
    if (url === undefined) return null;
    const options = { headers: extraHeaders, type: 'application/cloudevents+json; charset=utf-8' };
    return async (notification, outbox) => {
      for (const event of notification.events)
        await outbox.sendOnce(event.key, () => outbox.post(url, buildCloudEvent(notification, event), options));
    };
  },
};
