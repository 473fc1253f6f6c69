@param Frame frame
@param String problem
@param String remedy
@template.layout(frame = frame, content = @`@template.problem(problem, remedy)`)
