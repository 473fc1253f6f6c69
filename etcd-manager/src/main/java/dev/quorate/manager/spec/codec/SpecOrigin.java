package dev.quorate.manager.spec.codec;

/// Who wrote a specification.
public enum SpecOrigin {
    /// Is told of what is of no use: an even number of voters, or a name for an address.
    PERSON,
    /// What is in force has to be read whatever it says there: its cluster could not even be
    /// destroyed else.
    MANAGER
}
