/**
 * Runs a scenario that must reach a point before a real deadline. The scenario returns false if the machine was too slow
 * for that, and is repeated with twice the time.
 */
export async function withEnoughTime(scenario: (seconds: number) => Promise<boolean>): Promise<void> {
  let seconds = 2;
  while (!(await scenario(seconds))) seconds *= 2;
}
