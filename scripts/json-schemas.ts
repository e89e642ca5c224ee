import { z } from 'zod';
import { AgentAnswer, AgentEvent, AgentPacket, OutputEvent } from '../src/contract/agent/protocol.ts';
import { ProposalsAnswer, ProposalsEvent } from '../src/contract/agent/proposals-event.ts';
import { ReadAnswer, ReadEvent } from '../src/contract/agent/reads.ts';
import { ClearPlanEvent, EventAnswer, TurnPacket, UsageEvent } from '../src/contract/agent/workflow-protocol.ts';
import * as terms from '../src/contract/approval/terms.ts';
import { BuiltInKind, Kind } from '../src/contract/dispatch/kinds.ts';
import { JsonObject } from '../src/contract/json.ts';
import * as pipeline from '../src/contract/run/pipeline.ts';
import { TargetPattern } from '../src/contract/target-pattern.ts';
import { Name, Title } from '../src/contract/text.ts';
import { ShortPipeline } from '../src/contract/run/short-pipeline.ts';

/** The pipeline format as a JSON Schema (draft 2020-12), for editors. What admission asks beyond the shape is not in it. */
export function pipelineJsonSchema(): Record<string, unknown> {
  const { $schema, ...rest } = z.toJSONSchema(z.union([pipeline.Pipeline, ShortPipeline]), {
    // As one writes it: what has a default may be left out.
    io: 'input',
    metadata: NAMES,
    // JSON values and the quorum are checked by functions, which a JSON Schema cannot show.
    unrepresentable: 'any',
    override: ({ zodSchema, jsonSchema }) => {
      if (zodSchema === terms.Quorum) Object.assign(jsonSchema, QUORUM);
      if (zodSchema === TargetPattern) Object.assign(jsonSchema, TARGET_PATTERN);
      if (zodSchema === Title) jsonSchema.pattern = TITLE;
      // The configuration file may name others.
      if (zodSchema === Kind) jsonSchema.examples = BuiltInKind.options;
    },
  });
  return {
    $schema,
    title: 'Mandate pipeline',
    description: 'The stages of a run, or the short form for one agent.',
    ...rest,
  };
}

/** The agent protocol as one JSON Schema (draft 2020-12): `$defs` has the packet, the events and the answers. */
export function agentProtocolJsonSchema(): Record<string, unknown> {
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'Mandate agent protocol',
    description:
      'JSON Lines between Mandate and an agent. Standard input: one Packet, then Answers. Standard output: Events. A workflow agent takes a Turn instead, and gets an EventAnswer for each Event, ClearPlanEvent or UsageEvent, a ProposalsAnswer for each ProposalsEvent, and a ReadAnswer for each ReadEvent.',
    $defs: {
      Packet: schemaOf(AgentPacket),
      Event: schemaOf(AgentEvent),
      Answer: schemaOf(AgentAnswer),
      Turn: schemaOf(TurnPacket),
      ClearPlanEvent: schemaOf(ClearPlanEvent),
      UsageEvent: schemaOf(UsageEvent),
      EventAnswer: schemaOf(EventAnswer),
      ProposalsEvent: schemaOf(ProposalsEvent),
      ProposalsAnswer: schemaOf(ProposalsAnswer),
      ReadEvent: schemaOf(ReadEvent),
      ReadAnswer: schemaOf(ReadAnswer),
    },
  };
}

// Not blank, and one line fit for a list. Where joiners may stand is checked by a function.
const PRINTED = '(?:[^\\p{Cc}\\p{Cf}]|[\\u200B-\\u200D\\u{E0061}-\\u{E007F}])';
const TITLE = `^${PRINTED}*[^\\p{Cc}\\p{Cf}\\s]${PRINTED}*$`;

const COUNT = { type: 'integer', minimum: 1, maximum: Number.MAX_SAFE_INTEGER };
const QUORUM = { anyOf: [COUNT, { type: 'object', minProperties: 1, additionalProperties: COUNT }] };

const TARGET_PATTERN = { type: 'object', minProperties: 1, additionalProperties: { type: 'string' } };

/** `$defs` has the parts under their names in the code; the default of one has to show where it is used. */
const { Reminders: _default, ...PARTS } = { ...terms, ...pipeline, ShortPipeline, Name, Title };
const NAMES = z.registry<{ readonly id: string }>();
for (const [id, part] of Object.entries(PARTS))
  if (part instanceof z.ZodType) NAMES.add(part, { id: part.meta()?.id ?? id });

function schemaOf(schema: z.ZodType): Record<string, unknown> {
  const { $schema: _, ...rest } = z.toJSONSchema(schema, {
    // The two JSON types are checked by functions, which a JSON Schema cannot show.
    unrepresentable: 'any',
    override: ({ zodSchema, jsonSchema }) => {
      if (zodSchema === JsonObject) jsonSchema.type = 'object';
      if (zodSchema === OutputEvent) jsonSchema.oneOf = [{ required: ['path'] }, { required: ['content'] }];
    },
  });
  return rest;
}
