// Of `load`.
import { shiftsOf } from '../reading.ts';
import type { Promised } from './promise.ts';

const beforeUsers: Promised = {
  says: 'with `load`, a version that fails half of its requests never gets a user',
  brokenBy: (story) => {
    const { app, shape } = story.schedule;
    if (!shape.hasLoad || shape.route === 'replicas' || app !== 'fails half') return null;
    // A weight that somebody else wrote sends users there all the same.
    if (shiftsOf(story).some(({ byHand }) => byHand)) return null;
    const met = story.users.filter(({ version }) => version?.includes('bad')).length;
    return met === 0 ? null : `${met} user requests reached it`;
  },
};

export const load: readonly Promised[] = [beforeUsers];
