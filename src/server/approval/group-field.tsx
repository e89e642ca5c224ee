import { listGroupsToVoteFor } from '../../policy/approval/quorum.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

interface GroupProps {
  readonly state: RequestState;
  readonly person: string;
  readonly chosen: string | undefined;
}

/** An approval counts for one group, so a member of several that must approve has to choose. */
export function GroupField({ state: { question }, person, chosen }: GroupProps): Html {
  const groups = question === undefined ? [] : listGroupsToVoteFor(question.approval, person);
  if (groups.length < 2) return <></>;
  return (
    <label class="field">
      Approve as a member of
      <select name="group">
        <option value="">Choose…</option>
        {groups.map((group) => (
          <option value={group} selected={group === chosen}>
            {escapeMisleadingCharacters(group)}
          </option>
        ))}
      </select>
    </label>
  );
}
