/**
 * Creates Grafana annotations for the whole organisation, which dashboards select by tag. Annotations are never
 * updated, so the token only needs permission to create them. See
 * https://grafana.com/docs/grafana/v13.4/developer-resources/api-reference/http-api/api-legacy/annotations/
 */

import {
  getReleaseStartTime,
  isFinalReleaseEvent,
  type Notification,
  type ReleaseEvent,
  type ReleaseFacts,
} from '../../base/model/notification.ts';
import type { NotificationTarget } from '../../base/ports/notification-target.ts';
import { parseJsonObject } from '../../base/util/shape.ts';
import { appendUrlPath } from './shared/address.ts';
import { escapeHtmlText } from './shared/html.ts';
import { DeliveryError } from './shared/outbox.ts';

/** Grafana dashboards query the annotations by these tags. */
export const buildGrafanaTags = ({
  namespace,
  deployment,
}: Pick<ReleaseFacts, 'namespace' | 'deployment'>): readonly string[] => [
  'canary-rollout',
  `namespace:${namespace}`,
  `deployment:${deployment}`,
];

const buildGrafanaAnnotation = (notification: Notification, event: ReleaseEvent): object => {
  const { cluster, environment, runUrl } = notification.facts;
  const extraTags = Object.entries({ cluster, environment, event: event.kind }).filter(([, value]) => value !== null);
  return {
    ...(isFinalReleaseEvent(event)
      ? { time: Math.round(getReleaseStartTime(notification)), timeEnd: Math.round(event.at) }
      : { time: Math.round(event.at) }),
    tags: [...buildGrafanaTags(notification.facts), ...extraTags.map((pair) => pair.join(':'))],
    text:
      escapeHtmlText(event.text) +
      (runUrl === null ? '' : ` · <a href="${escapeHtmlText(runUrl).replaceAll('"', '%22')}">Report</a>`),
  };
};

/**
 * Matches the part of a URL after Grafana's root. Users often paste a URL from the browser, such as a dashboard's URL
 * or one with `?orgId=1`.
 */
const GRAFANA_URL_SUFFIX_PATTERN = /(?<!\/)(?:\/(?:d\/[^?]*|dashboards|api(?:\/annotations)?))?\/?(?:\?.*)?$/;

export const grafanaTarget: NotificationTarget = {
  name: 'grafana',
  title: 'Grafana',
  advice: 'Check `grafana-url`, and that `grafana-token` belongs to a service account that can create annotations',
  open: ({ values: { 'grafana-url': address, 'grafana-token': token } }) => {
    if (address === undefined || token === undefined) return null;
    const url = appendUrlPath(address.replace(GRAFANA_URL_SUFFIX_PATTERN, ''), 'api/annotations');
    const headers = [['authorization', `Bearer ${token}`]] as const;
    return async (notification, outbox) => {
      for (const event of notification.events)
        await outbox.sendOnce(event.key, async () => {
          const { id } = parseJsonObject(
            await outbox.post(url, buildGrafanaAnnotation(notification, event), { headers }),
          );
          if (id === undefined)
            throw new DeliveryError(
              'the response is not from Grafana. Check whether `grafana-url` is behind a login page',
              'refused',
            );
        });
    };
  },
};
