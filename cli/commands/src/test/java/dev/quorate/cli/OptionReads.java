package dev.quorate.cli;

import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Finds the options and arguments whose fields a command never reads. It follows the calls and
/// lambdas in the class files, from the command's `call` through the package `dev.quorate.cli`.
final class OptionReads {
    /// These methods only check an option, or repeat it in a suggested command.
    private static final Set<String> WITHOUT_EFFECT =
            Set.of("validate", "arguments", "timeArguments", "location");

    private static final Map<Class<?>, ClassModel> CLASSES = new ConcurrentHashMap<>();

    private final Class<?> command;
    private final Set<String> visited = new HashSet<>();
    private final Set<String> fieldsRead = new HashSet<>();

    private OptionReads(Class<?> command) {
        this.command = command;
    }

    static List<ArgSpec> unread(CommandSpec spec) {
        var reads = new OptionReads(spec.userObject().getClass());
        reads.visit(reads.command, "call", "()Ljava/lang/Integer;");
        return spec.args().stream().filter(argument -> !reads.isRead(argument)).toList();
    }

    private boolean isRead(ArgSpec argument) {
        return switch (argument.userObject()) {
            case Field field -> fieldsRead.contains(id(field.getDeclaringClass(), field.getName()));
            case Method setter -> fieldsWrittenBy(setter).stream().anyMatch(fieldsRead::contains);
            case null, default -> false;
        };
    }

    private static List<String> fieldsWrittenBy(Method setter) {
        String descriptor =
                MethodType.methodType(setter.getReturnType(), setter.getParameterTypes())
                        .toMethodDescriptorString();
        return code(
                        declared(setter.getDeclaringClass(), setter.getName(), descriptor)
                                .orElseThrow())
                .stream()
                .filter(FieldInstruction.class::isInstance)
                .map(FieldInstruction.class::cast)
                .filter(access -> access.opcode() == Opcode.PUTFIELD)
                .map(OptionReads::id)
                .toList();
    }

    /// Visits the method that a class declares or inherits.
    private void visit(Class<?> owner, String name, String descriptor) {
        if (WITHOUT_EFFECT.contains(name)) {
            return;
        }
        for (Class<?> type = owner; isOurs(type); type = type.getSuperclass()) {
            Optional<MethodModel> method = declared(type, name, descriptor);
            if (method.isPresent()) {
                if (visited.add(id(type, name + descriptor))) {
                    code(method.get()).forEach(this::visit);
                }
                return;
            }
        }
    }

    private void visit(CodeElement element) {
        switch (element) {
            case FieldInstruction access when access.opcode() == Opcode.GETFIELD ->
                    fieldsRead.add(id(access));
            case InvokeInstruction call ->
                    visitCall(
                            call.owner().asSymbol(),
                            call.name().stringValue(),
                            call.type().stringValue(),
                            call.opcode() != Opcode.INVOKESPECIAL);
            case InvokeDynamicInstruction lambda -> {
                for (var argument : lambda.bootstrapArgs()) {
                    if (argument instanceof DirectMethodHandleDesc body) {
                        boolean virtual = !body.methodName().startsWith("lambda$");
                        visitCall(
                                body.owner(), body.methodName(), body.lookupDescriptor(), virtual);
                    }
                }
            }
            default -> {}
        }
    }

    /// A virtual call to one of the command's own types selects the command's method.
    private void visitCall(ClassDesc owner, String name, String descriptor, boolean virtual) {
        if (!owner.isClassOrInterface() || !owner.packageName().startsWith("dev.quorate.cli")) {
            return;
        }
        Class<?> type = load(owner);
        visit(virtual && type.isAssignableFrom(command) ? command : type, name, descriptor);
    }

    private static boolean isOurs(Class<?> type) {
        return type != null && type.getName().startsWith("dev.quorate.cli.");
    }

    private static Optional<MethodModel> declared(Class<?> type, String name, String descriptor) {
        return CLASSES.computeIfAbsent(type, OptionReads::parse).methods().stream()
                .filter(method -> method.methodName().equalsString(name))
                .filter(method -> method.methodType().equalsString(descriptor))
                .findFirst();
    }

    private static List<CodeElement> code(MethodModel method) {
        return method.code().map(body -> body.elementList()).orElse(List.of());
    }

    /// Names a field by the class that declares it, which may be a superclass of the accessed one.
    private static String id(FieldInstruction access) {
        String name = access.name().stringValue();
        for (Class<?> type = load(access.owner().asSymbol());
                type != null;
                type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    return id(type, name);
                }
            }
        }
        throw new IllegalStateException("no such field: " + access);
    }

    private static String id(Class<?> type, String member) {
        return type.getName() + "." + member;
    }

    private static Class<?> load(ClassDesc type) {
        try {
            return Class.forName(
                    type.packageName() + "." + type.displayName(),
                    false,
                    OptionReads.class.getClassLoader());
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(missing);
        }
    }

    private static ClassModel parse(Class<?> type) {
        try (var in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return ClassFile.of().parse(in.readAllBytes());
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
