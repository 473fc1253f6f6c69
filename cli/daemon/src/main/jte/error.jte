@import dev.quorate.Remedy
@param Frame frame
@param String problem
@param Remedy remedy
@template.layout(frame = frame, content = @`@template.problem(problem, remedy)`)
