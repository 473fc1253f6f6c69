@import dev.quorate.Remedy
@param Frame frame
@param String problem
@param Remedy remedy
@param boolean needsSession
@template.layout(frame = frame, needsSession = needsSession, content = @`@template.problem(problem, remedy)`)
